// TearDown: lets the owner of a suspended task destroy it, although it has tasks of its own.
//
// A TaskScope must normally be empty when it ends. While a TearDown exists on the thread, the scope
// destroys its tasks instead, as in a crash. A network uses it to destroy the running handlers of
// an unregistered method. A handler must declare its scope after the locals that its tasks use, so
// that the tasks are destroyed first.
//
// Place:       on the stack of a function that does not suspend.
#ifndef RUNTIME_TASKS_TEAR_DOWN_H_
#define RUNTIME_TASKS_TEAR_DOWN_H_

#include <memory>

#include "absl/status/status.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/task.h"

namespace runtime {

class TearDown {
 public:
  TearDown() { ++depth_; }
  ~TearDown() { --depth_; }
  TearDown(const TearDown&) = delete;
  TearDown& operator=(const TearDown&) = delete;

  static bool active() { return depth_ > 0; }

 private:
  static inline constinit thread_local int depth_ = 0;
};

namespace internal {

inline Task<absl::Status> AwaitPostedWork() {
  const auto done = std::make_shared<Event>();
  Executor::Current().Post([done] { done->Set(); });
  co_return co_await done->Wait();
}

}  // namespace internal

// Waits until the handlers that were unregistered on this executor have ended or are destroyed.
// That takes one turn of the executor, even if the caller is cancelled.
inline Task<void> AwaitUnregisteredHandlers() {
  // A network posts their destruction, and posted work runs in order.
  (co_await Shielded(internal::AwaitPostedWork())).IgnoreError();
}

}  // namespace runtime

#endif  // RUNTIME_TASKS_TEAR_DOWN_H_
