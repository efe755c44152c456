#include "workload/sql/sql_trouble.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/format.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/sleep.h"
#include "sql/engine/types/error.h"

namespace workload {

using runtime::MonotonicTime;
using runtime::Task;

bool IsBroken(const absl::Status& error) {
  const std::string state = sql::ReportOf(error).sqlstate;
  return absl::IsUnavailable(error) || state.starts_with("08") || state.starts_with("57P");
}

bool IsPassing(const absl::Status& error) {
  const std::string state = sql::ReportOf(error).sqlstate;
  return state.starts_with("40") || state.starts_with("53") || state.starts_with("55") ||
         state == sql::sqlstate::kQueryCancelled;
}

bool IsConflict(const absl::Status& error) {
  return sql::HasState(error, sql::sqlstate::kSerializationFailure) ||
         sql::HasState(error, sql::sqlstate::kDeadlockDetected);
}

Task<absl::StatusOr<std::vector<SqlResult>>> PatientClient::RunOnce(std::string text) {
  if (connection_ == nullptr) {
    CO_ASSIGN_OR_RETURN(connection_, co_await connector_.Connect());
  }
  absl::StatusOr<std::vector<SqlResult>> results = co_await connection_->Run(std::move(text));
  if (results.ok()) co_return results;
  if (IsBroken(results.status())) {
    connection_.reset();
  } else {  // End the failed transaction block.
    (co_await connection_->Run("ROLLBACK")).status().IgnoreError();
  }
  co_return results;
}

Task<absl::StatusOr<std::vector<SqlResult>>> PatientClient::Run(std::string text) {
  constexpr runtime::Duration kPause = std::chrono::milliseconds(20);
  const MonotonicTime end = runtime::Executor::Current().Now() + patience_;
  absl::Status error;
  do {
    absl::StatusOr<std::vector<SqlResult>> results = co_await RunOnce(text);
    error = results.status();
    if (results.ok() || (!IsBroken(error) && !IsPassing(error))) co_return results;
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kPause));
  } while (runtime::Executor::Current().Now() < end);
  co_return absl::UnavailableError(
      absl::StrCat("the cluster did not answer for ", runtime::FormatDuration(patience_),
                   "; the last error was: ", std::string(error.message())));
}

}  // namespace workload
