// Applies the setting lock_timeout to a task.
#ifndef SQL_ENGINE_FRAME_TRANSACTION_LOCK_TIMEOUT_H_
#define SQL_ENGINE_FRAME_TRANSACTION_LOCK_TIMEOUT_H_

#include <algorithm>
#include <optional>
#include <utility>

#include "runtime/tasks/task.h"
#include "sql/engine/frame/transaction/timeout_scope.h"
#include "sql/engine/types/error.h"

namespace sql {

// Runs a task that may wait for locks. `waited` is SqlTransactionOptions::lock_waited.
template <typename Result>
runtime::Task<Result> WithLockTimeout(std::optional<runtime::Duration> timeout,
                                      runtime::Duration* waited, runtime::Task<Result> task) {
  if (timeout && waited != nullptr) *timeout -= std::min(*timeout, *waited);
  TimeoutScope scope(co_await runtime::CurrentCancelScope(),
                     {.after = timeout,
                      .sqlstate = sqlstate::kLockNotAvailable,
                      .message = "canceling statement due to lock timeout"});
  const runtime::MonotonicTime began = runtime::Now();
  Result result = co_await runtime::Under(&scope, std::move(task));
  if (result.ok()) co_return result;
  if (scope.cancelled()) co_return scope.reason();
  if (waited != nullptr) *waited += runtime::Now() - began;
  co_return result;
}

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_TRANSACTION_LOCK_TIMEOUT_H_
