// Event: a flag that tasks wait for.
//
//   co_await ready.Wait();   // returns at once while the event is set
//
// Set() wakes all waiters in arrival order, and the event stays set until Reset(). A waiter wakes
// even if Reset() is called before it runs, so it must re-check its condition. An event belongs to
// one executor. It must outlive all waits on it, unless a crash destroys them together.
#ifndef RUNTIME_TASKS_EVENT_H_
#define RUNTIME_TASKS_EVENT_H_

#include "absl/status/status.h"
#include "runtime/tasks/cancel_scope.h"

namespace runtime {

class Event {
 public:
  Event() = default;
  Event(const Event&) = delete;
  Event& operator=(const Event&) = delete;

  void Set();
  void Reset() { set_ = false; }
  bool is_set() const { return set_; }

  // Awaiting this returns OK when the event is set, or the cancellation reason.
  class Awaiter final : public Waiter {
   public:
    explicit Awaiter(Event* event) : event_(event) {}
    bool await_ready() const noexcept { return event_->set_; }
    template <typename Promise>
    bool await_suspend(std::coroutine_handle<Promise> coroutine) {
      event_->waiters_.push_back(*this);
      return Suspend(coroutine, coroutine.promise().cancel);
    }
    absl::Status await_resume() { return std::move(status()); }

   private:
    Event* const event_;
  };
  [[nodiscard]] Awaiter Wait() { return Awaiter(this); }

 private:
  bool set_ = false;
  WaitList waiters_;
};

}  // namespace runtime

#endif  // RUNTIME_TASKS_EVENT_H_
