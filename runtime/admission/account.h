// Account: the class of a statement, a job or a call, the work that it has done, and its next rest.
//
// A cancel scope names an account, and its children inherit that. So the code that does the work
// needs no parameter for it. Work without an account, such as Paxos, is never counted or slowed.
//
// Owner:       the code that gives it to a scope. It must outlive that scope.
// Concurrency: one loop, and the work that has left that loop (interrupt.h). The methods that may
//              ask HoldsLocks() need the loop.
#ifndef RUNTIME_ADMISSION_ACCOUNT_H_
#define RUNTIME_ADMISSION_ACCOUNT_H_

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <utility>

#include "runtime/admission/kernel/priority.h"
#include "runtime/base/time.h"
#include "runtime/tasks/cancel_scope.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/task.h"

namespace runtime {

// What a call has cost the node that served it, and how long its caller must rest for that.
struct Bill {
  Duration work{};
  Duration rest{};
};

class Account {
 public:
  // Short work becomes a report when it has used this much processor time.
  static constexpr Duration kShortWorkMax = std::chrono::milliseconds(10);

  // A call never rests, because its caller's timeout is running. The caller gets its Bill instead.
  enum class Kind : uint8_t {
    kOwn,
    kCall,
    kCallInBacklog,  // It stands for its caller in this node's backlog (throttle.h).
  };

  // Counts one of the parts of the work that run at the same time, while it lives.
  class Part {
   public:
    explicit Part(Account* account) : parts_(account->parts_), is_first_(parts_++ == 0) {}
    ~Part() { --parts_; }
    Part(const Part&) = delete;
    Part& operator=(const Part&) = delete;

    // Whether no other part was running when this one began.
    bool is_first() const { return is_first_; }

   private:
    std::atomic<int>& parts_;
    const bool is_first_;
  };

  // `outer`, if given, is the account of the work that waits for this work.
  explicit Account(Priority base, Kind kind = Kind::kOwn, Account* outer = nullptr)
      : base_(base), kind_(kind), outer_(outer) {}
  virtual ~Account() = default;
  Account(const Account&) = delete;
  Account& operator=(const Account&) = delete;

  Kind kind() const { return kind_; }
  Duration work() const { return Duration(work_.load(std::memory_order_relaxed)); }
  Priority priority() const {
    return std::max(base_, work() < kShortWorkMax ? Priority::kShort : Priority::kReport);
  }

  // Short transactions may be waiting for such work. So it does not rest, and queues as they do.
  virtual bool HoldsLocks() const { return outer_ != nullptr && outer_->HoldsLocks(); }
  Priority priority_in_queues() const { return HoldsLocks() ? Priority::kShort : priority(); }
  bool MayRest() const { return kind_ == Kind::kOwn && !HoldsLocks(); }

  void AddWork(Duration work) { work_.fetch_add(work.count(), std::memory_order_relaxed); }
  void RestUntil(MonotonicTime end) { rests_until_ = std::max(rests_until(), end); }
  // It is MonotonicTime::Min() if no rest was asked for.
  MonotonicTime rests_until() const { return rests_until_.load(std::memory_order_relaxed); }
  // Call it on the loop.
  void Pay(const Bill& bill) {
    AddWork(bill.work);
    if (bill.rest > Duration(0)) RestUntil(Now() + bill.rest);
  }

  // For monitoring: the number of tasks that are resting, also those of inner accounts.
  int resting() const { return resting_; }
  void CountResting(int change) {
    resting_ += change;
    if (outer_ != nullptr) outer_->CountResting(change);
  }

 protected:
  // These let one account serve transaction after transaction. No work may be running on it.
  void set_base(Priority base) { base_ = base; }
  void ForgetWork() { work_.store(0, std::memory_order_relaxed); }
  void ForgetRest() { rests_until_.store(MonotonicTime::Min(), std::memory_order_relaxed); }

 private:
  Priority base_;
  const Kind kind_;
  Account* const outer_;
  std::atomic<int64_t> work_ = 0;  // In nanoseconds.
  std::atomic<MonotonicTime> rests_until_ = MonotonicTime::Min();
  std::atomic<int> parts_ = 0;
  std::atomic<int> resting_ = 0;
};

// The account of the task that this thread is running, or null.
inline Account* CurrentAccount() {
  return internal::running_scope != nullptr ? internal::running_scope->account() : nullptr;
}

// Runs `task` on `account`, which may be null.
template <typename T>
Task<T> OnAccount(Account* account, Task<T> task) {
  CancelScope scope(co_await CurrentCancelScope());
  scope.set_account(account);
  co_return co_await Under(&scope, std::move(task));
}

// Runs `task` on an account of its own.
template <typename T>
Task<T> WithPriority(Priority priority, Task<T> task, Account::Kind kind = Account::Kind::kOwn) {
  Account account(priority, kind, CurrentAccount());
  co_return co_await OnAccount(&account, std::move(task));
}

// Gives the running task's class to a task that will run on another loop or in another TaskScope.
// That task cannot tell whether its caller holds locks, so it is charged but never rests by itself.
template <typename T>
Task<T> KeepingPriority(Task<T> task) {
  const Account* const account = CurrentAccount();
  if (account == nullptr) return task;
  return WithPriority(account->priority(), std::move(task), Account::Kind::kCall);
}

// Serves a call of this class, and returns its result and its bill. `earlier` is the work that the
// caller has done so far.
template <typename T>
Task<std::pair<T, Bill>> Billed(Priority priority, Account::Kind kind, Task<T> task,
                                Duration earlier = {}) {
  Account account(priority, kind);
  account.AddWork(earlier);
  T result = co_await OnAccount(&account, std::move(task));
  const Duration rest = std::max(account.rests_until() - Now(), Duration(0));
  co_return std::pair<T, Bill>(std::move(result), {account.work() - earlier, rest});
}

}  // namespace runtime

#endif  // RUNTIME_ADMISSION_ACCOUNT_H_
