// SleepFor, SleepUntil, Yield and Gather: wait for a time or for a later turn of the loop.
//
// All return OK or the cancellation reason. They also report a cancellation that arrives between
// the wake-up and the resumption, so a task that gets OK may safely spawn into its scope.
#ifndef RUNTIME_TASKS_SLEEP_H_
#define RUNTIME_TASKS_SLEEP_H_

#include "absl/status/status.h"
#include "runtime/base/time.h"
#include "runtime/tasks/cancel_scope.h"

namespace runtime {

namespace internal {

// A wait without a result. A cancellation overrides an earlier wake-up.
class Pause : public Waiter {
 public:
  bool await_ready() const noexcept { return false; }
  absl::Status await_resume() {
    if (status().ok() && cancel_ != nullptr) return cancel_->reason();
    return std::move(status());
  }

 protected:
  ~Pause() = default;

  bool Begin(std::coroutine_handle<> coroutine, CancelScope* cancel) {
    cancel_ = cancel;
    return Suspend(coroutine, cancel);
  }

 private:
  CancelScope* cancel_ = nullptr;  // The scope outlives all tasks under it.
};

}  // namespace internal

class [[nodiscard]] SleepAwaiter final : public internal::Pause, private Timer {
 public:
  explicit SleepAwaiter(MonotonicTime until) : until_(until) {}
  template <typename Promise>
  bool await_suspend(std::coroutine_handle<Promise> coroutine) {
    if (!Begin(coroutine, coroutine.promise().cancel)) return false;
    Executor::Current().StartTimer(*this, until_);
    return true;
  }

 private:
  void Fire() override { Wake(); }

  const MonotonicTime until_;
};

// Waits until the executor's Now() reaches `until`. Suspends even if that time has passed.
inline SleepAwaiter SleepUntil(MonotonicTime until) { return SleepAwaiter(until); }

inline SleepAwaiter SleepFor(Duration length) {
  return SleepAwaiter(Executor::Current().Now() + length);
}

// Lets everything that is ready run first.
class [[nodiscard]] Yield final : public internal::Pause {
 public:
  template <typename Promise>
  bool await_suspend(std::coroutine_handle<Promise> coroutine) {
    if (!Begin(coroutine, coroutine.promise().cancel)) return false;
    Wake();
    return true;
  }
};

// Lets ready tasks, and the tasks that they wake, run first. See Executor::ReadyLast().
class [[nodiscard]] Gather final : public internal::Pause {
 public:
  template <typename Promise>
  bool await_suspend(std::coroutine_handle<Promise> coroutine) {
    if (!Begin(coroutine, coroutine.promise().cancel)) return false;
    Executor::Current().ReadyLast(others_);
    return true;
  }

 private:
  class Others final : public Runnable {
   public:
    explicit Others(Gather* gather) : gather_(*gather) {}
    void Run() override { gather_.Wake(); }

   private:
    Gather& gather_;
  };

  Others others_{this};
};

}  // namespace runtime

#endif  // RUNTIME_TASKS_SLEEP_H_
