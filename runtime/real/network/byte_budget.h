// ByteBudget: limits the bytes in a queue and wakes the tasks that wait for space.
//
// Thread-safe. Each wait belongs to the loop that started it.
#ifndef RUNTIME_REAL_NETWORK_BYTE_BUDGET_H_
#define RUNTIME_REAL_NETWORK_BYTE_BUDGET_H_

#include <cstddef>
#include <memory>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "runtime/real/threads/mutex.h"
#include "runtime/real/threads/remote_waiter.h"
#include "runtime/tasks/task.h"

namespace real {

class ByteBudget {
 public:
  explicit ByteBudget(size_t bytes_max) : bytes_max_(bytes_max) {}

  // Reserves `bytes`. Returns false if they exceed the remaining budget.
  bool TryTake(size_t bytes);
  // Releases reserved bytes. The caller must hold no lock.
  void Give(size_t bytes);

  // Waits until at most half of the budget is taken. The budget outlives the wait.
  runtime::Task<absl::Status> HalfFree();

  size_t bytes_max() const { return bytes_max_; }

 private:
  class Awaiter;

  bool IsHalfFree() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) { return taken_ <= bytes_max_ / 2; }

  const size_t bytes_max_;
  Mutex mutex_;
  size_t taken_ ABSL_GUARDED_BY(mutex_) = 0;  // At most bytes_max_.
  std::vector<std::shared_ptr<RemoteWaiter::Link>> waiting_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace real

#endif  // RUNTIME_REAL_NETWORK_BYTE_BUDGET_H_
