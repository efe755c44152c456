#include "workload/sql/administration/sql_editions.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/when.h"
#include "workload/sql/sql_trouble.h"

namespace workload {

using runtime::Task;
using namespace std::chrono_literals;

namespace {

std::string ReplaceView(int edition) {
  return absl::StrCat("CREATE OR REPLACE VIEW current_edition AS SELECT ", edition, " AS edition");
}

// Returns OK for an error that faults explain, and closes a broken connection.
absl::Status Tolerate(const absl::Status& error, std::unique_ptr<SqlConnection>* connection) {
  if (!IsBroken(error) && !IsPassing(error)) return error;
  if (IsBroken(error)) connection->reset();
  return absl::OkStatus();
}

}  // namespace

SqlEditions::SqlEditions(runtime::Random random, SqlConnector* connector,
                         std::function<void()> changed)
    : random_(random), connector_(*connector), changed_(std::move(changed)) {}

Task<absl::Status> SqlEditions::Open() {
  PatientClient client(&connector_, 60s);
  const std::string table =
      "CREATE TABLE IF NOT EXISTS stamps (id integer PRIMARY KEY, edition integer DEFAULT 0) "
      "WITH (split_at = '(100)')";
  CO_RETURN_IF_ERROR((co_await client.Run(table)).status());
  co_return (co_await client.Run(ReplaceView(0))).status();
}

Task<absl::Status> SqlEditions::Work() {
  constexpr int kWriters = 3;
  constexpr int kReaders = 4;
  std::vector<Task<absl::Status>> clients;
  clients.push_back(Changer());
  for (int i = 0; i < kWriters; ++i) clients.push_back(Writer());
  for (int i = 0; i < kReaders; ++i) clients.push_back(Reader());
  for (const absl::Status& ended : co_await runtime::WhenAll(std::move(clients))) {
    CO_RETURN_IF_ERROR(ended);
  }
  co_return Judge();
}

Task<absl::StatusOr<std::optional<SqlEditions::Commit>>> SqlEditions::Try(
    std::unique_ptr<SqlConnection>* connection, std::string text) {
  if (*connection == nullptr) *connection = (co_await connector_.Connect()).value_or(nullptr);
  if (*connection == nullptr) co_return std::nullopt;
  const auto done = co_await (*connection)->Run(std::move(text));
  absl::Status error = done.status();
  if (done.ok()) {
    const auto shown = co_await (*connection)->Run("SHOW isochron.commit_timestamp");
    if (shown.ok()) co_return Commit{*shown->at(0).rows.at(0).at(0), done->at(0)};
    error = shown.status();
  }
  CO_RETURN_IF_ERROR(Tolerate(error, connection));
  co_return std::nullopt;
}

Task<absl::Status> SqlEditions::CheckView(std::unique_ptr<SqlConnection>* connection) {
  if (*connection == nullptr) *connection = (co_await connector_.Connect()).value_or(nullptr);
  if (*connection == nullptr) co_return absl::OkStatus();
  const std::string newest = newest_;
  const auto done = co_await (*connection)->Run("TABLE current_edition");
  if (!done.ok()) co_return Tolerate(done.status(), connection);
  const auto seen = in_force_from_.find(*done->at(0).rows.at(0).at(0));
  if (seen == in_force_from_.end() || seen->second >= in_force_from_.at(newest)) {
    co_return absl::OkStatus();
  }
  co_return absl::DataLossError(absl::StrCat("SC-LEASE: a query used edition ", seen->first,
                                             " after edition ", newest, " was acknowledged"));
}

Task<absl::Status> SqlEditions::Reader() {
  std::unique_ptr<SqlConnection> connection;
  while (!stopped_) {
    // A query that overlaps a change may see either edition, so it would prove nothing.
    if (!changing_) CO_RETURN_IF_ERROR(co_await CheckView(&connection));
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(30ms));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> SqlEditions::Writer() {
  std::unique_ptr<SqlConnection> connection;
  while (!stopped_) {
    // Half of the writes span both shards.
    const int64_t id = random_.Uniform(1, 8);
    const int64_t other = id + (random_.Chance(0.5) ? 10 : 100);
    const std::string text = absl::StrCat(
        "INSERT INTO stamps (id) VALUES (", id, "), (", other,
        ") ON CONFLICT (id) DO UPDATE SET edition = excluded.edition RETURNING edition");
    CO_ASSIGN_OR_RETURN(std::optional<Commit> commit, co_await Try(&connection, text));
    if (commit) writes_.push_back(*std::move(commit));
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(random_.Exponential(30ms)));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> SqlEditions::Changer() {
  for (int edition = 1; !stopped_; ++edition) {
    // Nodes take the short schema lease only after a second without a change.
    const runtime::Duration pause = random_.Chance(0.6) ? 1200ms : 0ms;
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(pause + random_.Exponential(100ms)));
    std::unique_ptr<SqlConnection> connection;  // Each change goes to the next node.
    const std::string text = absl::StrCat("ALTER TABLE stamps ALTER edition SET DEFAULT ", edition,
                                          "; ", ReplaceView(edition));
    changing_ = true;
    CO_ASSIGN_OR_RETURN(const std::optional<Commit> commit, co_await Try(&connection, text));
    changing_ = false;
    if (!commit) continue;
    newest_ = absl::StrCat(edition);
    in_force_from_[newest_] = commit->timestamp;
    changed_();
  }
  co_return absl::OkStatus();
}

absl::Status SqlEditions::Judge() const {
  for (const Commit& write : writes_) {
    const auto used = in_force_from_.find(*write.result.rows.at(0).at(0));
    if (used == in_force_from_.end()) continue;  // The outcome of that change is unknown.
    for (const auto& [edition, from] : in_force_from_) {
      const bool wrong = edition == used->first ? write.timestamp < from
                                                : used->second < from && from < write.timestamp;
      if (!wrong) continue;
      return absl::DataLossError(absl::StrCat("SC-VERSIONED: a write at ", write.timestamp,
                                              " used edition ", used->first, ", but edition ",
                                              edition, " came into force at ", from));
    }
  }
  return absl::OkStatus();
}

}  // namespace workload
