#include "workload/sql/transactions/sql_coordination.h"

#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/task_scope.h"

namespace workload {

using runtime::Task;
using namespace std::chrono_literals;

namespace {

constexpr int kSequences = 8;
// More values than a run draws, so that setval() never moves a sequence back.
constexpr int64_t kSetvalStep = 1'000'000'000;

}  // namespace

Task<absl::Status> SqlCoordination::Open() {
  std::string text = absl::StrCat(
      "CREATE TABLE IF NOT EXISTS guarded (id integer PRIMARY KEY, holder bigint, writes integer);"
      "INSERT INTO guarded SELECT generate_series(0, ",
      options_.nodes, "), 0, 0 ON CONFLICT DO NOTHING;");
  for (int i = 0; i < kSequences; ++i) {
    absl::StrAppend(&text, "CREATE SEQUENCE IF NOT EXISTS s", i,
                    random_.Chance(0.5) ? " CACHE 50;" : ";");
  }
  PatientClient client(&connector_, options_.patience);
  co_return (co_await client.Run(text)).status();
}

void SqlCoordination::Judge(const absl::Status& status) {
  if (!status.ok() && !IsBroken(status) && !IsPassing(status)) failure_.Update(status);
}

// --- Sequences ---

Task<absl::Status> SqlCoordination::Draw(PatientClient* client) {
  const int sequence = sequence_;
  const int64_t floor = floor_;
  const std::string text = absl::StrCat("SELECT nextval('s", sequence,
                                        "') FROM generate_series(1, ", random_.Uniform(1, 8), ")");
  CO_ASSIGN_OR_RETURN(const std::vector<SqlResult> results, co_await client->Run(text));
  for (const auto& row : results.front().rows) {
    int64_t value = 0;
    if (!absl::SimpleAtoi(row.front().value_or(""), &value) || value <= floor) {
      co_return absl::DataLossError(
          absl::StrCat("a block outlived setval: ", value, " follows ", floor));
    }
    if (!drawn_.emplace(sequence, value).second) {
      co_return absl::DataLossError(absl::StrCat("a value was drawn twice: ", value));
    }
  }
  co_return absl::OkStatus();
}

Task<void> SqlCoordination::RunDrawer() {
  PatientClient client(&connector_, options_.patience);
  while (working() && (co_await runtime::SleepFor(random_.Exponential(400ms))).ok()) {
    failure_.Update(co_await Draw(&client));
  }
}

Task<void> SqlCoordination::RunSetter() {
  PatientClient client(&connector_, options_.patience);
  while (working() && sequence_ + 1 < kSequences && (co_await runtime::SleepFor(1500ms)).ok()) {
    const std::string text =
        absl::StrCat("SELECT setval('s", sequence_, "', ", floor_ + kSetvalStep, ")");
    const absl::Status set = (co_await client.RunOnce(text)).status();
    Judge(set);
    // A failed call may still take effect at any time, so its sequence is not set again.
    sequence_ += set.ok() ? 0 : 1;
    floor_ = set.ok() ? floor_ + kSetvalStep : 0;
  }
}

// --- Advisory locks ---

// Tries to take the lock in a new session. Signs its row, and expects the signature to stay.
Task<absl::Status> SqlCoordination::Hold(int64_t lock, runtime::Duration idle) {
  PatientClient session(&connector_, options_.patience);
  const char* const take = lock == 0 ? "SET lock_timeout = '2s'; SELECT true, pg_advisory_lock("
                                     : "SELECT pg_try_advisory_lock(";
  CO_ASSIGN_OR_RETURN(const std::vector<SqlResult> taken,
                      co_await session.RunOnce(absl::StrCat(take, lock, ")")));
  if (taken.back().rows.at(0).at(0) != "t") co_return absl::OkStatus();
  const std::string self = absl::StrCat(++holds_);
  const std::string sign = absl::StrCat("UPDATE guarded SET holder = ", self, " WHERE id = ", lock);
  CO_RETURN_IF_ERROR((co_await session.RunOnce(sign)).status());
  for (; working() && idle > 0ms; idle -= 100ms)
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(100ms));
  const std::string write =
      absl::StrCat("UPDATE guarded SET writes = writes + 1 WHERE id = ", lock, " RETURNING holder");
  CO_ASSIGN_OR_RETURN(const std::vector<SqlResult> written, co_await session.RunOnce(write));
  if (written.front().rows.at(0).at(0) != self) {
    co_return absl::DataLossError(absl::StrCat("two holders of one lock: ", lock));
  }
  if (random_.Chance(0.5)) co_return absl::OkStatus();  // The end of the session releases it.
  co_return (co_await session.RunOnce(absl::StrCat("SELECT pg_advisory_unlock(", lock, ")")))
      .status();
}

// Lock 0 changes hands often, and has a queue. The others are held for long.
Task<void> SqlCoordination::RunHolder(int64_t lock) {
  while (working() && (co_await runtime::SleepFor(random_.Uniform(0ms, 1000ms))).ok()) {
    Judge(co_await Hold(lock, lock == 0 ? random_.Exponential(200ms) : options_.long_hold));
  }
}

Task<absl::Status> SqlCoordination::Work() {
  runtime::TaskScope scope(runtime::Executor::Current(), co_await runtime::CurrentCancelScope());
  for (int i = 0; i < options_.nodes; ++i) scope.Spawn(RunDrawer());
  scope.Spawn(RunSetter());
  for (int i = 0; i < 3 * (options_.nodes + 1); ++i) scope.Spawn(RunHolder(i / 3));
  co_await scope.Join();
  co_return failure_;
}

Task<absl::Status> SqlCoordination::Close() {
  PatientClient client(&connector_, options_.patience);
  const std::string text = absl::StrCat("SELECT pg_advisory_xact_lock(i) FROM generate_series(0, ",
                                        options_.nodes, ") i");
  co_return (co_await client.Run(text)).status();
}

}  // namespace workload
