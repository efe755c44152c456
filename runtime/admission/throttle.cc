#include "runtime/admission/throttle.h"

#include <algorithm>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "runtime/tasks/done.h"
#include "runtime/tasks/pacer.h"
#include "runtime/tasks/sleep.h"

namespace runtime {

Throttle::InBacklog::InBacklog(Throttle* throttle, Account* account)
    : throttle_(*throttle),
      account_(*account),
      part_(account),
      weight_(part_.is_first() && account->kind() != Account::Kind::kCall ? 1 : 0),
      priority_(account->priority()),
      is_long_(account->work() >= kLongWorkMin) {
  Count(weight_);
}

Throttle::InBacklog::~InBacklog() { Count(-weight_); }

void Throttle::InBacklog::Update() {
  Count(-weight_);
  priority_ = account_.priority();
  is_long_ = account_.work() >= kLongWorkMin;
  Count(weight_);
}

void Throttle::InBacklog::Count(int change) {
  (is_long_ ? throttle_.long_backlog_ : throttle_.backlog_)[priority_] += change;
}

bool Throttle::IsCrowded() {
  // Long work saturates the processors by itself, and no queue would change that.
  for (const Priority priority : kPriorities) {
    if (long_backlog_[priority].load(std::memory_order_relaxed) > 0) return false;
  }
  const int waits = lock_waits_.load(std::memory_order_relaxed);
  return waits >= kLockWaitsPerCore * cores_ &&
         waits + newcomers_.load(std::memory_order_relaxed) >= kCrowdPerCore * cores_ &&
         IsSaturated();
}

bool Throttle::HasRoom(Priority priority) {
  if (IsCrowded()) return false;
  int backlog = 0;
  int long_backlog = 0;
  for (const Priority other : kPriorities) {
    if (other > priority) break;
    backlog += backlog_[other].load(std::memory_order_relaxed);
    long_backlog += long_backlog_[other].load(std::memory_order_relaxed);
  }
  const int places = kBacklogPerCore[priority] * cores_;
  return backlog + std::min(long_backlog, places - cores_) < places;
}

void Throttle::Charge(Account* account, Duration work, MonotonicTime now) {
  account->AddWork(work);
  const Priority priority = account->priority();
  if (priority == Priority::kShort) return;
  const Duration rest = Spend(priority, work, now);
  if (rest > Duration(0)) account->RestUntil(now + rest);
}

Task<absl::Status> Throttle::Rest(Account* account) {
  const MonotonicTime end = account->rests_until();
  if (end == MonotonicTime::Min() || end <= Now() || !account->MayRest()) return Done();
  return RestUntil(account, end);
}

Task<absl::Status> Throttle::RestUntil(Account* account, MonotonicTime end) {
  if (account == nullptr) co_return co_await SleepUntil(end);
  const InBacklog counted(this, account);
  account->CountResting(1);
  const absl::Cleanup woken = [account] { account->CountResting(-1); };
  co_return co_await SleepUntil(end);
}

namespace {

Task<void> RunAndCharge(Blocking* blocking, Account* account, absl::AnyInvocable<void()> work) {
  ReturnToLoop();  // Work beside the loop is in the backlog until then.
  Throttle& throttle = blocking->throttle();
  Duration used{};
  // The helper has ended before this frame can, so it may refer to the frame.
  const auto measured = [&throttle, &work, &used] {
    const Duration before = throttle.ThreadTime();
    work();
    used = throttle.ThreadTime() - before;
  };
  {
    const Throttle::InBacklog counted(&throttle, account);
    co_await blocking->RunForClient(measured);
  }
  throttle.Charge(account, used, Now());
  // The caller's next wait reports a cancellation.
  (co_await throttle.Rest(account)).IgnoreError();
}

}  // namespace

Task<void> internal::RunOnCurrentAccount(Blocking* blocking, absl::AnyInvocable<void()> work) {
  Account* const account = CurrentAccount();
  if (account == nullptr) return blocking->RunForClient(std::move(work));
  return RunAndCharge(blocking, account, std::move(work));
}

}  // namespace runtime
