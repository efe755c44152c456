#include "workload/sql/transactions/sql_lock_relay.h"

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "workload/sql/sql_trouble.h"

namespace workload {

using runtime::Task;

Task<absl::Status> SqlLockRelay::RunRound(int64_t lock) {
  CO_ASSIGN_OR_RETURN(const std::unique_ptr<SqlConnection> holder, co_await connector_.Connect());
  CO_ASSIGN_OR_RETURN(const std::unique_ptr<SqlConnection> next, co_await connector_.Connect());
  const uint64_t hidden_before = hidden_releases_();
  const std::string take = absl::StrCat("SELECT pg_advisory_xact_lock(", lock, ")");
  const std::string look =
      lock % 3 != 0 ? absl::StrCat("SELECT pg_try_advisory_xact_lock(", lock, ")")
                    : absl::StrCat("SELECT count(*) = 0 FROM pg_locks WHERE locktype = 'advisory' ",
                                   "AND objid = ", lock);
  CO_RETURN_IF_ERROR((co_await holder->Run(take)).status());
  CO_ASSIGN_OR_RETURN(const std::vector<SqlResult> seen, co_await next->Run(look));
  if (seen.back().rows.at(0).at(0) == "t") {
    ++locks_found_free_;
    co_return absl::OkStatus();
  }
  // A node that has restarted does not know what its last process has released.
  CO_RETURN_IF_ERROR((co_await holder->Run("SELECT 1")).status());
  if (hidden_releases_() != hidden_before) co_return absl::OkStatus();
  co_return absl::DataLossError(absl::StrCat("a lock was seen after its release: ", lock));
}

Task<absl::Status> SqlLockRelay::Work() {
  constexpr int64_t kFirstLock = 1000;  // Other workloads use lower numbers.
  for (int64_t lock = kFirstLock; !stopped_; ++lock) {
    const absl::Status round = co_await RunRound(lock);
    if (!round.ok() && !IsBroken(round) && !IsPassing(round)) co_return round;
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(std::chrono::milliseconds(50)));
  }
  co_return absl::OkStatus();
}

}  // namespace workload
