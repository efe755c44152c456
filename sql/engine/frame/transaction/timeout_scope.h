// Timeout: a time limit, and the error that the client receives when it expires.
// TimeoutScope: cancels all waits under it when the limit expires.
//
// The error is built only on expiry. Every statement has such a scope, and building an error costs
// almost as much as a simple statement.
#ifndef SQL_ENGINE_FRAME_TRANSACTION_TIMEOUT_SCOPE_H_
#define SQL_ENGINE_FRAME_TRANSACTION_TIMEOUT_SCOPE_H_

#include <optional>

#include "runtime/base/time.h"
#include "runtime/tasks/cancel_scope.h"
#include "runtime/tasks/executor.h"
#include "sql/engine/types/error.h"

namespace sql {

struct Timeout {
  std::optional<runtime::Duration> after;  // If unset, there is no limit.
  const char* sqlstate;
  const char* message;
};

class TimeoutScope final : public runtime::CancelScope, private runtime::Timer {
 public:
  TimeoutScope(runtime::CancelScope* parent, const Timeout& timeout)
      : CancelScope(parent), timeout_(timeout) {
    if (!timeout.after.has_value()) return;
    runtime::Executor& loop = runtime::Executor::Current();
    loop.StartTimer(*this, loop.Now() + *timeout.after);
  }

 private:
  void Fire() override { Cancel(SqlError(timeout_.sqlstate, timeout_.message)); }

  const Timeout timeout_;
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_TRANSACTION_TIMEOUT_SCOPE_H_
