#include "runtime/tasks/task_scope.h"

#include <utility>

#include "runtime/base/check.h"
#include "runtime/tasks/tear_down.h"

namespace runtime {

// A running task with its place in the scope's list. Deletes itself when the task ends.
class TaskScope::Spawned final : public Runnable, public internal::TaskObserver {
 public:
  Spawned(TaskScope* scope, Task<void> task) : scope_(scope), task_(std::move(task)) {}

  Spawned* previous = nullptr;
  Spawned* next = nullptr;

 private:
  void Run() override { task_.Start(&scope_->cancel_, this); }
  // The task is at its final suspension point, so it can safely be destroyed with *this.
  void TaskEnded() override { scope_->Ended(this); }

  TaskScope* const scope_;
  Task<void> task_;
};

TaskScope::TaskScope(Executor& executor, CancelScope* parent)
    : executor_(executor), cancel_(parent) {
  executor_.AddScope(*this);
}

TaskScope::~TaskScope() {
  if (executor_.crashing() || TearDown::active()) DestroyTasks();
  CHECK_EQ(size_, 0u) << "a task scope ended with tasks in it: await Close() or Join() first";
}

void TaskScope::Spawn(Task<void> task) {
  CHECK(!closed_) << "spawned in a closed scope";
  auto* spawned = new Spawned(this, std::move(task));
  spawned->next = first_;
  if (first_ != nullptr) first_->previous = spawned;
  first_ = spawned;
  ++size_;
  executor_.Ready(*spawned);
}

void TaskScope::Ended(Spawned* spawned) {
  if (spawned->next != nullptr) spawned->next->previous = spawned->previous;
  (spawned->previous != nullptr ? spawned->previous->next : first_) = spawned->next;
  --size_;
  delete spawned;
  if (size_ > 0) return;
  while (!joining_.empty()) joining_.front().Wake();
}

void TaskScope::DestroyTasks() {
  // A task's frame may own this scope (see RunOn), so destroying the tasks may destroy *this. Do
  // not touch any member once the loop has started.
  Spawned* next = std::exchange(first_, nullptr);
  size_ = 0;
  while (next != nullptr) {
    Spawned* const spawned = next;
    next = spawned->next;
    delete spawned;
  }
}

void TaskScope::Cancel(absl::Status reason) { cancel_.Cancel(std::move(reason)); }

namespace {

class JoinAwaiter final : public Waiter {
 public:
  JoinAwaiter(const TaskScope* scope, WaitList* joining) : scope_(scope), joining_(joining) {}

  bool await_ready() const noexcept { return scope_->size() == 0; }
  bool await_suspend(std::coroutine_handle<> coroutine) {
    joining_->push_back(*this);
    return Suspend(coroutine, nullptr);
  }
  void await_resume() const noexcept {}

 private:
  const TaskScope* const scope_;
  WaitList* const joining_;
};

}  // namespace

Task<void> TaskScope::Join() {
  // Loop, because a new task may be spawned between this task's wake-up and its resumption.
  while (size_ > 0) co_await JoinAwaiter(this, &joining_);
}

Task<void> TaskScope::Close() {
  closed_ = true;
  Cancel();
  co_await Join();
}

}  // namespace runtime
