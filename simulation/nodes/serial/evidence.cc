#include "simulation/nodes/serial/evidence.h"

#include <chrono>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/base/time.h"
#include "simulation/nodes/serial/repertoire.h"
#include "sql/engine/frame/settings/exact_time.h"
#include "sql/engine/history/snapshot_name.h"
#include "sql/services/changes/lsn.h"
#include "workload/sql/sql_trouble.h"

namespace simulation::serial {

using runtime::Task;
using runtime::Timestamp;

namespace {

constexpr runtime::Duration kEvidencePatience = std::chrono::seconds(50);

NamedRow RowOfJson(const nlohmann::json& object) {
  NamedRow row;
  for (const auto& [column, value] : object.items()) {
    if (value.is_null()) continue;
    row[column] = value.is_string() ? value.get<std::string>() : absl::StrCat(value.get<int64_t>());
  }
  return row;
}

absl::Status Contradiction(const Transaction& transaction, const std::string& what) {
  return absl::DataLossError(
      absl::StrCat("SERIAL: transaction ", transaction.number, " ", what, Describe(transaction)));
}

// Gives a line of the change stream to the transaction that has written its row.
absl::Status AddChange(const std::string& line, History* history) {
  const nlohmann::json change = nlohmann::json::parse(line);
  if (!change.contains("new")) return absl::OkStatus();
  Version version{.row = RowOfJson(change.at("new"))};
  if (change.contains("old")) version.replaced = RowOfJson(change.at("old"));
  const auto found =
      history->transactions.find(NumberIn(version.row, "site") / kSitesPerTransaction);
  if (found == history->transactions.end()) {
    return absl::DataLossError("SERIAL: no transaction has made the change " + line);
  }
  Transaction& writer = found->second;
  ASSIGN_OR_RETURN(const Timestamp committed,
                   sql::ParseExactTime(change.at("transaction").get<std::string>()));
  if (writer.outcome == Transaction::Outcome::kFailed) {
    return Contradiction(writer, "has failed, and has yet made the change " + line);
  }
  if (writer.committed.value_or(committed) != committed) {
    return Contradiction(
        writer, absl::StrCat("has taken effect twice: at ", sql::ExactText(*writer.committed),
                             ", and in ", line));
  }
  writer.committed = committed;
  writer.versions.push_back(std::move(version));
  return absl::OkStatus();
}

// With this check, the order of the timestamps agrees with the order in real time.
absl::Status CheckOutcome(const Transaction& transaction) {
  const bool acknowledged = transaction.outcome == Transaction::Outcome::kCommitted;
  if (!transaction.committed) {
    return acknowledged && transaction.lasting ? Contradiction(transaction, "has had no effect")
                                               : absl::OkStatus();
  }
  if (*transaction.committed < transaction.requests.front().sent ||
      (acknowledged && *transaction.committed > transaction.requests.back().ended)) {
    return Contradiction(transaction, "has a commit timestamp outside the time in which it ran");
  }
  return absl::OkStatus();
}

}  // namespace

Task<absl::Status> KeepEvidence(workload::SqlConnector* connector) {
  workload::PatientClient client(connector, kEvidencePatience);
  co_return (co_await client.Run("SELECT pg_create_logical_replication_slot('evidence', 'json')"))
      .status();
}

Task<absl::Status> ReadEvidence(workload::SqlConnector* connector, History* history) {
  workload::PatientClient client(connector, kEvidencePatience);
  CO_ASSIGN_OR_RETURN(const auto now, co_await client.Run("SELECT pg_current_wal_lsn()"));
  const std::string end_text = now.at(0).rows.at(0).at(0).value_or("");
  CO_ASSIGN_OR_RETURN(const sql::changes::Lsn end, sql::changes::ParseLsn(end_text));
  CO_ASSIGN_OR_RETURN(
      const auto changes,
      co_await client.Run(absl::StrCat(
          "SELECT data FROM pg_logical_slot_peek_changes('evidence', '", end_text, "', NULL)")));
  for (const auto& line : changes.at(0).rows) {
    CO_RETURN_IF_ERROR(AddChange(line.at(0).value_or(""), history));
  }
  for (const auto& numbered : history->transactions) {
    CO_RETURN_IF_ERROR(CheckOutcome(numbered.second));
  }
  CO_ASSIGN_OR_RETURN(
      history->tables,
      co_await client.Run(absl::StrCat(
          "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SET TRANSACTION SNAPSHOT '",
          sql::SnapshotName(sql::changes::TimestampAt(end)), "';", ReadAllTables())));
  std::erase_if(history->tables, [](const auto& result) { return result.columns.empty(); });
  co_return absl::OkStatus();
}

}  // namespace simulation::serial
