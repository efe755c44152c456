// CancelScope: a subtree of tasks that can be cancelled together.
//
// Every task runs under one scope, which it inherits at `co_await task`, so cancellation and
// deadlines need no parameters. Each wait under a cancelled scope returns the scope's reason
// immediately, and ordinary error handling propagates it. (The idea comes from Trio.)
//
// States:      open -> cancelled(reason), once. The first reason is kept.
// Guarantees:  Cancel() reaches every wait and child scope, including those created later. It only
//              makes the waiters ready; nothing runs inside the call.
// Concurrency: one executor. To cancel from another thread, use Post().
#ifndef RUNTIME_TASKS_CANCEL_SCOPE_H_
#define RUNTIME_TASKS_CANCEL_SCOPE_H_

#include <coroutine>

#include "absl/status/status.h"
#include "runtime/tasks/executor.h"

namespace runtime {

class Account;
class CancelScope;

namespace internal {

// The scope of the task that this thread is running, for synchronous code (interrupt.h).
inline constinit thread_local CancelScope* running_scope = nullptr;

inline void ResumeUnder(CancelScope* scope, std::coroutine_handle<> coroutine) {
  CancelScope* const outer = running_scope;
  running_scope = scope;
  coroutine.resume();
  running_scope = outer;
}

}  // namespace internal

// The base class of awaiters: one suspended coroutine. An awaiter links `wait_hook` into the object
// that it waits for and calls Suspend(). Both hooks unlink on Wake() and on destruction, so
// destroying the coroutine frame leaves no dangling pointer.
class Waiter : public Runnable {
 public:
  // Makes the coroutine ready with `status` as the result of its wait. Only the first call counts.
  void Wake(absl::Status status = absl::OkStatus());

  bool waiting() const { return waiting_; }

  ListHook wait_hook;
  ListHook cancel_hook;

 protected:
  Waiter() = default;
  ~Waiter() = default;

  // Starts the wait under `cancel`, which may be null. Returns false if that scope is already
  // cancelled; status() then holds the reason.
  bool Suspend(std::coroutine_handle<> coroutine, CancelScope* cancel);

  // The reason the wait ended.
  absl::Status& status() { return status_; }

 private:
  friend class CancelScope;

  void Run() final { internal::ResumeUnder(scope_, coroutine_); }
  // Called when the scope is cancelled. A waiter that must wait for its operation to finish
  // overrides this, forwards the cancellation and stays suspended.
  virtual void Cancelled(const absl::Status& reason) { Wake(reason); }

  std::coroutine_handle<> coroutine_;
  CancelScope* scope_ = nullptr;
  absl::Status status_;
  bool waiting_ = false;
};

using WaitHook = boost::intrusive::member_hook<Waiter, ListHook, &Waiter::wait_hook>;
// The waiters of an event or channel, in arrival order.
using WaitList =
    boost::intrusive::list<Waiter, WaitHook, boost::intrusive::constant_time_size<false>>;

class CancelScope : public boost::intrusive::list_base_hook<AutoUnlink> {
 public:
  // Creates a child of `parent`, which must outlive it. Only Cancel() cancels a parentless scope.
  explicit CancelScope(CancelScope* parent = nullptr);
  CancelScope(const CancelScope&) = delete;
  CancelScope& operator=(const CancelScope&) = delete;

  // Ends all waits in this scope and its children with `reason`, which must not be OK.
  void Cancel(absl::Status reason = absl::CancelledError("cancelled"));

  bool cancelled() const { return !reason_.ok(); }
  // Returns OK until the scope is cancelled.
  const absl::Status& reason() const { return reason_; }
  // Whether `scope` is this one or a descendant. It searches the whole subtree.
  bool Contains(const CancelScope* scope) const;

  // Declares that the tasks directly under this scope share no state with other tasks, so they may
  // compute beside the loop (interrupt.h). Child scopes do not inherit this.
  void MarkSelfContained() { self_contained_ = true; }
  bool self_contained() const { return self_contained_; }

  // The account that the tasks' work is charged to (admission/account.h), or null. A scope starts
  // with that of its parent. Set it before the scope has tasks or children.
  void set_account(Account* account) { account_ = account; }
  Account* account() const { return account_; }

 private:
  friend class Waiter;
  using CancelHook = boost::intrusive::member_hook<Waiter, ListHook, &Waiter::cancel_hook>;

  absl::Status reason_;
  Account* account_ = nullptr;
  bool self_contained_ = false;
  boost::intrusive::list<Waiter, CancelHook, boost::intrusive::constant_time_size<false>> waiters_;
  boost::intrusive::list<CancelScope, boost::intrusive::constant_time_size<false>> children_;
};

}  // namespace runtime

#endif  // RUNTIME_TASKS_CANCEL_SCOPE_H_
