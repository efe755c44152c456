// Task<T>: a coroutine that returns one T.
//
//   Task<absl::StatusOr<std::string>> Ask(Network* network, NodeId peer) {
//     CO_RETURN_IF_ERROR(co_await SleepFor(10ms));
//     co_return co_await network->Call(peer, "/isochron.Echo/Echo", "hello", 1s);
//   }
//
// Guarantees:  a task is lazy: it starts when it is awaited or spawned in a TaskScope, and stays on
//              that executor. It is awaited once and inherits its awaiter's cancel scope. Awaiting
//              a task that never suspends costs a function call. A task that suspends resumes its
//              awaiter through the ready queue, so stack depth stays bounded.
// Ownership:   the Task owns the frame. Destroying it, at any co_await, destroys the frame, its
//              locals and their tasks, and unlinks its pending wait. Frames are recycled memory.
// Parameters:  pass by value, or by a pointer that is documented to outlive the task. Never use a
//              reference, view or lambda capture, whose data is outside the frame
//              (tests/house_rules checks this).
// Errors:      a task that can fail returns absl::Status or absl::StatusOr<>. An exception aborts
//              the process.
#ifndef RUNTIME_TASKS_TASK_H_
#define RUNTIME_TASKS_TASK_H_

#include <coroutine>
#include <optional>
#include <type_traits>
#include <utility>

#include "absl/status/status.h"
#include "runtime/base/check.h"
#include "runtime/base/recycled.h"
#include "runtime/tasks/cancel_scope.h"

namespace runtime {

template <typename T>
class Task;

namespace internal {

// Is notified, on the task's executor, when a task ends. The observer may destroy the task.
class TaskObserver {
 public:
  virtual void TaskEnded() = 0;

 protected:
  ~TaskObserver() = default;
};

// Resumes a coroutine through the ready queue, when the task that it awaits has ended.
class Continuation final : public Runnable, public TaskObserver {
 public:
  Continuation(std::coroutine_handle<> coroutine, CancelScope* scope)
      : coroutine_(coroutine), scope_(scope) {}

  void TaskEnded() override { Executor::Current().Ready(*this); }
  void Run() override { ResumeUnder(scope_, coroutine_); }

 private:
  const std::coroutine_handle<> coroutine_;
  CancelScope* const scope_;
};

struct TaskPromiseBase : Recycled {
  struct FinalAwaiter {
    bool await_ready() const noexcept { return false; }
    template <typename Promise>
    void await_suspend(std::coroutine_handle<Promise> task) const noexcept {
      if (TaskObserver* const waiting = task.promise().observer) waiting->TaskEnded();
    }
    void await_resume() const noexcept {}
  };

  std::suspend_always initial_suspend() const noexcept { return {}; }
  FinalAwaiter final_suspend() const noexcept { return {}; }
  [[noreturn]] void unhandled_exception() const noexcept {
    CHECK(false) << "an exception left a task";
    __builtin_unreachable();
  }

  CancelScope* cancel = nullptr;
  TaskObserver* observer = nullptr;  // An awaited task has none until it has suspended.
};

template <typename T>
struct TaskPromise : TaskPromiseBase {
  Task<T> get_return_object();
  template <typename U>
  void return_value(U&& value) {
    result.emplace(std::forward<U>(value));
  }
  T TakeResult() { return *std::move(result); }

  std::optional<T> result;
};

template <>
struct TaskPromise<void> : TaskPromiseBase {
  Task<void> get_return_object();
  void return_void() const noexcept {}
  void TakeResult() const {}
};

}  // namespace internal

template <typename T = void>
class [[nodiscard]] Task {
 public:
  using promise_type = internal::TaskPromise<T>;
  using Handle = std::coroutine_handle<promise_type>;

  Task() = default;
  explicit Task(Handle coroutine) : coroutine_(coroutine) {}
  // Returns a task that has no frame, and whose result is OK. Use it through Done() (done.h).
  static Task Succeeded() {
    static_assert(kMayLackFrame);
    Task task;
    task.coroutine_ = std::noop_coroutine();
    return task;
  }
  Task(Task&& other) noexcept : coroutine_(std::exchange(other.coroutine_, nullptr)) {}
  Task& operator=(Task&& other) noexcept {
    if (this != &other) {
      DestroyFrame();
      coroutine_ = std::exchange(other.coroutine_, nullptr);
    }
    return *this;
  }
  ~Task() { DestroyFrame(); }

  // Whether this is a result of Succeeded(). The caller may then go on without awaiting it.
  bool has_succeeded() const {
    return kMayLackFrame && coroutine_.address() == std::noop_coroutine().address();
  }

  // Runs the task until it first suspends. Notifies `observer` when the task ends, which may be
  // within this call.
  void Start(CancelScope* cancel, internal::TaskObserver* observer) {
    if (has_succeeded()) return observer->TaskEnded();
    CHECK(coroutine_ && promise().observer == nullptr) << "a task is started once";
    promise().cancel = cancel;
    promise().observer = observer;
    internal::ResumeUnder(cancel, coroutine_);
  }

  // Moves the result out. Call it once, after the task has ended.
  T TakeResult() {
    if constexpr (kMayLackFrame) {
      if (has_succeeded()) return absl::OkStatus();
    }
    return promise().TakeResult();
  }

  class Awaiter;
  Awaiter operator co_await() &&;

 private:
  static constexpr bool kMayLackFrame = std::is_same_v<T, absl::Status>;

  void DestroyFrame() {
    if (coroutine_ && !has_succeeded()) coroutine_.destroy();
  }
  promise_type& promise() const { return Handle::from_address(coroutine_.address()).promise(); }

  std::coroutine_handle<> coroutine_ = nullptr;
};

// Awaits a task, under the awaiting task's cancel scope or, for Under(), under a given one.
template <typename T>
class Task<T>::Awaiter final {
 public:
  explicit Awaiter(Task task, CancelScope* cancel = nullptr)
      : task_(std::move(task)), cancel_(cancel) {}

  bool await_ready() const noexcept { return task_.has_succeeded(); }

  // Most tasks end without suspending. Only the others need a continuation, and none of them can
  // be resumed before this call has returned to the loop.
  template <typename Promise>
  bool await_suspend(std::coroutine_handle<Promise> parent) {
    promise_type& child = task_.promise();
    DCHECK(child.observer == nullptr) << "a task is started once";
    child.cancel = cancel_ != nullptr ? cancel_ : parent.promise().cancel;
    internal::ResumeUnder(child.cancel, task_.coroutine_);
    if (task_.coroutine_.done()) return false;
    child.observer = &continuation_.emplace(parent, parent.promise().cancel);
    return true;
  }

  T await_resume() { return task_.TakeResult(); }

 private:
  std::optional<internal::Continuation> continuation_;
  Task task_;
  CancelScope* cancel_;
};

template <typename T>
typename Task<T>::Awaiter Task<T>::operator co_await() && {
  return Awaiter(std::move(*this));
}

template <typename T>
Task<T> internal::TaskPromise<T>::get_return_object() {
  return Task<T>(std::coroutine_handle<TaskPromise>::from_promise(*this));
}

inline Task<void> internal::TaskPromise<void>::get_return_object() {
  return Task<void>(std::coroutine_handle<TaskPromise>::from_promise(*this));
}

// `co_await Under(&scope, Work())`: runs a task under `scope`, which outlives the wait. Make that
// scope a child of CurrentCancelScope(), or nothing above can stop the work.
template <typename T>
typename Task<T>::Awaiter Under(CancelScope* scope, Task<T> task) {
  return typename Task<T>::Awaiter(std::move(task), scope);
}

// `co_await CurrentCancelScope()`: the scope this task runs under; null if nothing can cancel it.
class CurrentCancelScope {
 public:
  bool await_ready() const noexcept { return false; }
  template <typename Promise>
  bool await_suspend(std::coroutine_handle<Promise> coroutine) noexcept {
    scope_ = coroutine.promise().cancel;
    return false;
  }
  CancelScope* await_resume() const noexcept { return scope_; }

 private:
  CancelScope* scope_ = nullptr;
};

}  // namespace runtime

#endif  // RUNTIME_TASKS_TASK_H_
