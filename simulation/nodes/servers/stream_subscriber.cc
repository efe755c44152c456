#include "simulation/nodes/servers/stream_subscriber.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"

namespace simulation {

absl::Status StreamSubscriber::Hear(const sql::changes::ServerMessage& message) {
  if (!message.data) {
    position_ = std::max(position_, message.lsn);
    return absl::OkStatus();
  }
  if (!pending_.empty() && message.lsn <= pending_.back().first) {
    return absl::DataLossError("CS-POSITION: the position does not grow at " + *message.data);
  }
  pending_.emplace_back(message.lsn, *message.data);
  if (!message.data->starts_with(R"({"action":"commit")")) return absl::OkStatus();
  return Commit(message.lsn, std::exchange(pending_, {}));
}

absl::Status StreamSubscriber::Commit(Lsn end, Lines lines) {
  const std::string commit = lines.back().second;
  if (applied_.contains(end)) {
    if (applied_.at(end) == lines) return absl::OkStatus();
    return absl::DataLossError("CS-POSITION: a transaction differs when it is sent again: " +
                               commit);
  }
  if (end <= position_) {
    return absl::DataLossError("CS-WINDOW: the stream had already passed " + commit);
  }
  position_ = end;
  for (const auto& [lsn, line] : lines) RETURN_IF_ERROR(Apply(line));
  applied_[end] = std::move(lines);
  int64_t total = 0;
  for (const auto& [id, account] : accounts_) total += account.balance;
  if (total == 0) return absl::OkStatus();
  return absl::DataLossError(absl::StrCat("CS-WINDOW: the total is ", total, " after ", commit));
}

absl::Status StreamSubscriber::Apply(const std::string& line) {
  const nlohmann::json change = nlohmann::json::parse(line);
  const auto row_of = [&change](const char* which) {
    const nlohmann::json& row = change.at(which);
    return std::pair(row.at("id").get<int64_t>(),
                     Account{row.at("balance"), row.at("place"), row.at("token")});
  };
  if (change.at("action") == "truncate") accounts_.clear();
  if (change.at("action") == "message") {
    const int64_t token = std::stol(change.at("content").get<std::string>());
    if (!messages_.emplace(token, position_).second)
      return absl::DataLossError("CS-EVENT: a message comes twice: " + line);
  }
  if (change.contains("old")) {
    const auto [id, old] = row_of("old");
    const auto known = accounts_.extract(id);
    if (!known || known.mapped() != old) {
      return absl::DataLossError("CS-WINDOW: a change is missing before " + line);
    }
  }
  if (!change.contains("new")) return absl::OkStatus();
  if (change.at("new").at("note") == "updated")
    return absl::DataLossError("CS-EVENT: an old row is sent as a passing one: " + line);
  const auto [id, account] = row_of("new");
  for (const auto& [other_id, other] : accounts_) {
    if (other_id != id && other.place != account.place) continue;
    return absl::DataLossError("CS-ORDER: the subscriber gets a duplicate key from " + line);
  }
  accounts_[id] = account;
  tokens_.emplace(account.token, position_);
  return absl::OkStatus();
}

}  // namespace simulation
