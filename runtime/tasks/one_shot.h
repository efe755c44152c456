// OneShot<T>: a value that is set once and awaited by one task. It passes a result from a callback
// to a coroutine.
//
//   OneShot<Reply> reply;
//   ... reply.Set(value) on the same executor ...
//   CO_ASSIGN_OR_RETURN(Reply value, co_await reply.Wait());
#ifndef RUNTIME_TASKS_ONE_SHOT_H_
#define RUNTIME_TASKS_ONE_SHOT_H_

#include <optional>
#include <utility>

#include "absl/status/statusor.h"
#include "runtime/base/check.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/task.h"

namespace runtime {

template <typename T>
class OneShot {
 public:
  // Sets the value and wakes the waiter. CHECKs that it was not set before.
  void Set(T value) {
    CHECK(!value_.has_value()) << "a one-shot was set twice";
    value_.emplace(std::move(value));
    set_.Set();
  }

  bool is_set() const { return set_.is_set(); }

  // Waits for the value and returns it, or the cancellation reason.
  Task<absl::StatusOr<T>> Wait() {
    if (absl::Status waited = co_await set_.Wait(); !waited.ok()) co_return waited;
    co_return *std::move(value_);
  }

 private:
  std::optional<T> value_;
  Event set_;
};

}  // namespace runtime

#endif  // RUNTIME_TASKS_ONE_SHOT_H_
