// WithDeadline and WithTimeout limit how long a task waits. Shielded protects it from cancellation.
//
//   absl::Status status = co_await WithTimeout(2s, Fetch(peer));
//
// After the deadline, every wait in the task returns DEADLINE_EXCEEDED. The caller always gets the
// task's own return value, so a task that finishes just then still delivers its result.
#ifndef RUNTIME_TASKS_DEADLINE_H_
#define RUNTIME_TASKS_DEADLINE_H_

#include <utility>

#include "runtime/base/time.h"
#include "runtime/tasks/cancel_scope.h"
#include "runtime/tasks/task.h"

namespace runtime {

namespace internal {

class DeadlineScope final : public CancelScope, private Timer {
 public:
  DeadlineScope(CancelScope* parent, MonotonicTime deadline) : CancelScope(parent) {
    Executor::Current().StartTimer(*this, deadline);
  }

 private:
  void Fire() override { Cancel(absl::DeadlineExceededError("the deadline has passed")); }
};

}  // namespace internal

template <typename T>
Task<T> WithDeadline(MonotonicTime deadline, Task<T> task) {
  internal::DeadlineScope scope(co_await CurrentCancelScope(), deadline);
  co_return co_await Under(&scope, std::move(task));
}

template <typename T>
Task<T> WithTimeout(Duration timeout, Task<T> task) {
  return WithDeadline(Executor::Current().Now() + timeout, std::move(task));
}

// Runs `task` to completion even if the caller is cancelled. Meant for clean-up code, which must
// set its own timeouts.
template <typename T>
Task<T> Shielded(Task<T> task) {
  CancelScope scope;
  co_return co_await Under(&scope, std::move(task));
}

}  // namespace runtime

#endif  // RUNTIME_TASKS_DEADLINE_H_
