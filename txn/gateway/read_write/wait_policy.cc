#include "txn/gateway/read_write/wait_policy.h"

#include <algorithm>
#include <chrono>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/threshold.h"
#include "runtime/tasks/deadline.h"
#include "txn/features.h"
#include "txn/gateway/first_error.h"
#include "txn/gateway/read_write/enclosure.h"
#include "txn/gateway/session_errors.h"
#include "txn/leader/deadlock_detector.h"

namespace txn {

using runtime::Task;
using storage::GroupId;

namespace {

// A transaction in more groups than this names them only once it has had to wait.
constexpr runtime::Threshold kGroupsAlwaysNamed{64, 1};
constexpr runtime::Duration kUnnamedTryMax = std::chrono::milliseconds(1);
// How long a transaction waits for a lock while it has unchecked reads.
constexpr runtime::Duration kUncheckedWaitMax = std::chrono::milliseconds(10);
// How long a transaction with a last lock waits for another lock. A commit in progress ends within
// the first limit and two round trips. A retry waits longer, in case the holder is slow.
constexpr runtime::Duration kWaitWithLastLockMax = std::chrono::milliseconds(100);
constexpr runtime::Duration kRetryWithLastLockMax = std::chrono::seconds(2);
// So does a transaction with this many bytes of writes. It is dear to repeat, if a replay can.
constexpr size_t kBytesDearToRepeat = size_t{64} * 1024;
constexpr runtime::Duration kWithdrawalMax = std::chrono::milliseconds(500);

}  // namespace

void WaitPolicy::Limit(runtime::Duration limit, absl::Status error) {
  lock_wait_max_ = limit;
  lock_wait_error_ = std::move(error);
}

std::optional<runtime::Duration> WaitPolicy::WaitMaxWithLastLock(const LockTry& lock_try) const {
  if (!has_last_lock_ || lock_try.for_last_lock) return std::nullopt;
  if (!state_.is_first_attempt() && state_.reopenings == 0) return kRetryWithLastLockMax;
  if (state_.writes.buffer().bytes() >= kBytesDearToRepeat || !state_.writes.staged().empty())
    return kRetryWithLastLockMax;
  return kWaitWithLastLockMax + 2 * state_.core.world().network().round_trip();
}

WaitTerms WaitPolicy::TermsFor(GroupId group, const LockTry& lock_try) const {
  WaitTerms terms{.withdrawals = withdrawals_};
  if (patient()) {
    if (lock_try.first && state_.ledger.groups().size() > kGroupsAlwaysNamed) {
      terms.try_max = kUnnamedTryMax;
      return terms;
    }
    // The tries also serve as keep-alives, and end before a second try would begin (TX-PATIENT).
    const GatewayOptions& options = state_.core.options();
    terms.try_max = std::min({options.attempt_max / 2, options.keep_alive_every, lock_wait_max_});
    if (state_.reads.Count(Ground::kNone) > 0) terms.try_max = kUncheckedWaitMax;
  } else {
    for (LocalOuter& one : Enclosure::OutersOf(state_.core, lock_try.scope))
      terms.outers.push_back(std::move(one.outer));
  }
  if (const std::optional<runtime::Duration> limit = WaitMaxWithLastLock(lock_try)) {
    terms.try_max =
        std::min(*limit, patient() ? terms.try_max : state_.core.options().attempt_max / 2);
  }
  for (const auto& [other, known] : state_.ledger.groups()) {
    if (other != group) terms.groups.push_back(other);
  }
  // A transaction without locks is in no deadlock.
  if (patient() && (!terms.groups.empty() || state_.HoldsIn(group))) terms.owner = owner_();
  return terms;
}

absl::Status WaitPolicy::CheckMayWaitOn(const LockTry& lock_try, MonotonicTime begin,
                                        const absl::Status& refusal) {
  if (state_.ended()) return state_.end();
  // An outdated row may have led to this lock. The next attempt locks first.
  if (state_.reads.Count(Ground::kNone) > 0) {
    return Refuse(Refusal::Kind::kAborted, "it has met a lock before its reads were checked");
  }
  waited_at_ = GatewayCore::Now();
  if (waited_at_ - begin >= lock_wait_max_) return lock_wait_error_;
  const std::optional<runtime::Duration> limit = WaitMaxWithLastLock(lock_try);
  if (!limit || waited_at_ - begin < *limit) return absl::OkStatus();
  state_.Probe("txn.last_lock_given_up");
  return Refuse(Refusal::Kind::kAborted,
                absl::StrCat("its commit would have held up all others: ", refusal.message()));
}

MonotonicTime WaitPolicy::AfterWaits(MonotonicTime deadline) const {
  return std::max(deadline, waited_at_ + state_.core.options().call_max);
}

Task<absl::Status> WaitPolicy::NoteMove(GroupId group, absl::Status error, MonotonicTime deadline) {
  if (IsWrongRange(error))
    CO_RETURN_IF_ERROR(co_await state_.core.Refresh(group, error, AfterWaits(deadline)));
  co_return error;
}

// --- Inner transactions ---

Outer WaitPolicy::AsOuter() const {
  Outer outer{.id = state_.id, .age = state_.age, .owner = patient() ? owner_() : ""};
  for (const auto& [group, known] : state_.ledger.groups()) outer.groups.push_back(group);
  return outer;
}

void WaitPolicy::PassOnToOuter(const absl::Status& error, const runtime::CancelScope* scope) const {
  if (patient() || !absl::IsAborted(error)) return;
  const std::optional<Refusal> refusal = RefusalOf(error);
  if (!refusal || !refusal->deadlock) return;
  for (const LocalOuter& one : Enclosure::OutersOf(state_.core, scope)) {
    if (NamesVictim(refusal->why, one.outer.id)) one.abort(error);
  }
}

// --- Withdrawing requests ---

Task<absl::Status> WaitPolicy::FailRead(absl::Status error) {
  const runtime::CancelScope* const cancel = co_await runtime::CurrentCancelScope();
  const bool interrupted = cancel != nullptr && cancel->cancelled() && error == cancel->reason();
  // A transaction with unchecked rows cannot go on, because this call might have been their check.
  if (!interrupted || !patient() || !state_.is_open() || state_.hooks.AwaitsCheck() ||
      !state_.Allows(runtime::feature::kWithdrawals)) {
    co_return state_.Fail(error);
  }
  ++withdrawals_;
  std::vector<Task<absl::Status>> tasks;
  for (auto& [group, known] : state_.ledger.groups()) {
    if (std::exchange(known.may_wait, false)) tasks.push_back(WithdrawIn(group));
  }
  const absl::Status withdrawn = co_await runtime::Shielded(AllOrFirstError(std::move(tasks)));
  if (!withdrawn.ok()) state_.Fail(error).IgnoreError();
  co_return error;
}

Task<absl::Status> WaitPolicy::WithdrawIn(GroupId group) {
  proto::KeepAliveRequest request;
  wire::Sign(state_.AttemptIn(group), &request);
  request.set_withdrawals(withdrawals_);
  // The client waits for its error meanwhile, so a silent leader gets little time.
  const MonotonicTime deadline =
      GatewayCore::Now() + kWithdrawalMax + 2 * state_.core.world().network().round_trip();
  const absl::StatusOr<proto::KeepAliveReply> reply =
      co_await state_.core.caller().Call(kKeepAlive, group, std::move(request), deadline);
  state_.ledger.At(group).visited = true;
  co_return reply.status();
}

}  // namespace txn
