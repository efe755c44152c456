// TaskScope: the owner of background work.
//
// Place:       a member of the object that the work belongs to, or a local of a coroutine that fans
//              out. There is no other way to run a task in the background.
// Guarantees:  a spawned task starts from the ready queue, never inside Spawn(). All tasks run
//              under the scope's CancelScope. The scope must outlive them: await Close() or Join()
//              first. The destructor CHECKs that no task is left.
// Crash:       a simulated crash destroys the tasks at their current suspension points.
// Concurrency: one executor.
#ifndef RUNTIME_TASKS_TASK_SCOPE_H_
#define RUNTIME_TASKS_TASK_SCOPE_H_

#include <cstddef>
#include <memory>

#include "runtime/tasks/cancel_scope.h"
#include "runtime/tasks/task.h"

namespace runtime {

class TaskScope {
 public:
  // A scope on `executor`, cancelled with `parent` if that is given.
  explicit TaskScope(Executor& executor, CancelScope* parent = nullptr);
  ~TaskScope();
  TaskScope(const TaskScope&) = delete;
  TaskScope& operator=(const TaskScope&) = delete;

  // Runs `task` in the background. CHECKs that the scope is not closed. In a cancelled scope the
  // task still starts, and its first wait returns the cancellation reason.
  void Spawn(Task<void> task);

  // Ends all waits of the tasks with `reason`. Does not wait for the tasks to finish.
  void Cancel(absl::Status reason = absl::CancelledError("the scope of this task was cancelled"));

  // Waits until no task is left, even if the caller is cancelled. Cancellation reaches the tasks
  // through the scope's parent.
  Task<void> Join();

  // Cancels, refuses new tasks, and waits until none is left.
  Task<void> Close();

  size_t size() const { return size_; }
  bool closed() const { return closed_; }
  CancelScope& cancel_scope() { return cancel_; }

 private:
  friend class Executor;
  class Spawned;

  void Ended(Spawned* spawned);
  void DestroyTasks();

  Executor& executor_;
  CancelScope cancel_;
  ListHook executor_hook_;
  Spawned* first_ = nullptr;  // A doubly linked list of all tasks, newest first.
  size_t size_ = 0;
  bool closed_ = false;
  WaitList joining_;
};

}  // namespace runtime

#endif  // RUNTIME_TASKS_TASK_SCOPE_H_
