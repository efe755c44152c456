// RunOn: runs a task on another executor of this node and brings its result back.
//
//   absl::Status status = co_await RunOn(other_loop, Work(argument));
//
// Cancelling the caller cancels the task, and the caller still waits for it to finish. Arguments
// and result cross threads, so they must share no state with the executor that they leave.
#ifndef RUNTIME_TASKS_RUN_ON_H_
#define RUNTIME_TASKS_RUN_ON_H_

#include <memory>
#include <optional>
#include <utility>

#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"

namespace runtime {

namespace internal {

template <typename T>
class RemoteAwaiter;

// The shared state of one RunOn(), owned by the caller's frame and by the posted closures.
template <typename T>
struct RemoteTask {
  // Created, used and destroyed only on the target executor.
  std::optional<TaskScope> scope;
  // Written on the target executor. The caller reads it after the task has ended.
  std::optional<T> result;
  // Used only on the caller's executor. Null once the caller's frame is destroyed, which a crash or
  // its owner may do at any time.
  RemoteAwaiter<T>* awaiter = nullptr;
};

// Waits for the remote task. Forwards a cancellation to it and keeps waiting.
template <typename T>
class RemoteAwaiter final : public Waiter {
 public:
  RemoteAwaiter(Executor* target, std::shared_ptr<RemoteTask<T>> remote)
      : target_(target), remote_(std::move(remote)) {
    remote_->awaiter = this;
  }
  ~RemoteAwaiter() {
    remote_->awaiter = nullptr;
    if (!ended_) PassOn(absl::CancelledError("the caller no longer waits for this task"));
  }

  bool await_ready() const noexcept { return ended_; }
  template <typename Promise>
  bool await_suspend(std::coroutine_handle<Promise> coroutine) {
    CancelScope* cancel = coroutine.promise().cancel;
    if (cancel != nullptr && cancel->cancelled()) {
      PassOn(cancel->reason());
      cancel = nullptr;
    }
    return Suspend(coroutine, cancel);
  }
  void await_resume() const noexcept {}

  void Ended() {
    ended_ = true;
    Wake();
  }

 private:
  void Cancelled(const absl::Status& reason) override { PassOn(reason); }
  void PassOn(const absl::Status& reason) {
    target_->Post([remote = remote_, reason] {
      if (remote->scope.has_value()) remote->scope->Cancel(reason);
    });
  }

  Executor* const target_;
  const std::shared_ptr<RemoteTask<T>> remote_;
  bool ended_ = false;
};

template <typename T>
Task<void> RunRemote(Task<T> task, std::shared_ptr<RemoteTask<T>> remote, Executor* home) {
  remote->result.emplace(co_await std::move(task));
  Executor::Current().Post([remote, home] {
    remote->scope.reset();
    home->Post([remote] {
      if (remote->awaiter != nullptr) remote->awaiter->Ended();
    });
  });
}

}  // namespace internal

template <typename T>
Task<T> RunOn(Executor* target, Task<T> task) {
  Executor* const home = &Executor::Current();
  if (target == home) co_return co_await std::move(task);
  auto remote = std::make_shared<internal::RemoteTask<T>>();
  internal::RemoteAwaiter<T> awaiter(target, remote);
  target->Post([remote, target, home, work = std::move(task)]() mutable {
    remote->scope.emplace(*target);
    remote->scope->Spawn(internal::RunRemote(std::move(work), remote, home));
  });
  co_await awaiter;
  co_return *std::move(remote->result);
}

}  // namespace runtime

#endif  // RUNTIME_TASKS_RUN_ON_H_
