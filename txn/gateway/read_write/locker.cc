#include "txn/gateway/read_write/locker.h"

#include <algorithm>

#include "runtime/base/status_macros.h"
#include "txn/gateway/first_error.h"

namespace txn {

using runtime::Task;
using runtime::Timestamp;
using storage::GroupId;

// --- One request ---

Task<absl::StatusOr<LockedRows>> Locker::Access(LockedRead read, MonotonicTime deadline) {
  CO_RETURN_IF_ERROR(Sign(&read));
  const runtime::CancelScope* const cancel = co_await runtime::CurrentCancelScope();
  const bool may_call = cancel == nullptr || !cancel->cancelled();
  if (LockedRows reply; may_call && TryAccess(&read, &reply)) co_return reply;
  co_return co_await AwaitAccess(&read, deadline);
}

absl::Status Locker::Sign(LockedRead* read) {
  const GroupId group = read->group;
  std::vector<Lock>& locks = read->locks;
  locks = state_.reads.Missing(group, std::move(locks));
  if (read->on_conflict == proto::AccessRequest::WOUND) {
    locks = state_.ledger.Escalate(state_.reads, state_.core.map(), group, std::move(locks),
                                   state_.core.options().lock_bytes_max);
  }
  // If locked keys have moved, others may have written them, and this read could contradict an
  // earlier one.
  if (state_.reads.FindEarlierOwner(group, locks)) {
    return Refuse(Refusal::Kind::kWrongRange, "keys that the transaction had locked were moved");
  }
  state_.ledger.At(group);
  read->attempt = state_.AttemptIn(group);
  read->timed = state_.times.on();
  read->promise_for = state_.core.options().promise_length;
  return absl::OkStatus();
}

bool Locker::TryAccess(LockedRead* read, LockedRows* reply) {
  if (state_.hooks.TryAnswer(read, reply)) return true;
  if (!state_.core.TryAccess(*read, reply)) return false;
  RecordGrant(read, *reply);
  state_.hooks.AfterGrant(*read, *reply, /*at_once=*/true);
  if (state_.times.on()) state_.times.NoteWait({read->group});
  return true;
}

Task<absl::StatusOr<LockedRows>> Locker::AwaitAccess(LockedRead* read, MonotonicTime deadline) {
  if (LockedRows rows; auto answered = state_.hooks.AwaitAnswer(read, &rows)) {
    if (co_await *std::move(answered)) co_return rows;
  }
  const auto send = [this, read](const LockTry& lock_try, MonotonicTime end) {
    if (!read->locks.empty()) read->attempt.terms = waits_.TermsFor(read->group, lock_try);
    return state_.core.Access(read, end);
  };
  const MonotonicTime sent = GatewayCore::Now();
  const bool is_last = read->on_conflict == proto::AccessRequest::WAIT;
  absl::StatusOr<LockedRows> reply =
      co_await waits_.AskForLocks<LockedRows>(read->group, send, deadline, is_last);
  if (!reply.ok()) co_return reply;
  RecordGrant(read, *reply);
  state_.hooks.AfterGrant(*read, *reply, /*at_once=*/false);
  if (state_.times.on()) {
    // The locks may have been granted between two tries.
    const runtime::Duration tried = std::max(waits_.waited_at(), sent) - sent;
    state_.times.NoteWait(
        {read->group, std::max(reply->lock_wait, tried), std::move(reply->waited_for)});
  }
  co_return reply;
}

void Locker::RecordGrant(LockedRead* read, const LockedRows& reply) {
  const GroupId group = read->group;
  LockLedger::Group& known = state_.ledger.At(group);
  state_.active_at = GatewayCore::Now();
  known.visited = true;
  std::vector<Lock>& granted = read->locks;
  if (!reply.skipped.empty()) {
    std::vector<Lock> all = std::exchange(granted, {});
    for (size_t i = 0; i < all.size(); ++i) {
      if (!std::ranges::binary_search(reply.skipped, i)) granted.push_back(std::move(all[i]));
    }
  }
  if (!known.ballot) known.generation = reply.generation;
  if (known.ballot || !granted.empty()) {
    known.ballot = reply.ballot;
    known.heard_at = state_.active_at;
  }
  state_.reads.AddLocked(group, granted, reply.held_at, reply.promised);
  state_.reads.Saw(reply.read_through);
}

// --- Locks without rows ---

Task<absl::Status> Locker::LockAll(std::vector<Lock> locks, MonotonicTime deadline, Watch* watch) {
  while (true) {
    CO_ASSIGN_OR_RETURN(LocksByGroup cut, keeper_.CutAtShards(locks));
    std::vector<Task<absl::Status>> tasks;
    for (auto& [group, its] : cut) {
      state_.ledger.At(group);  // TX-DEADLOCK: each request names the groups of the others.
      tasks.push_back(LockIn(group, std::move(its), deadline, watch));
    }
    const absl::Status locked = co_await AllOrFirstError(std::move(tasks));
    if (locked.ok()) co_return locked;
    CO_RETURN_IF_ERROR(co_await keeper_.Recover(locked, &deadline));
  }
}

Task<absl::Status> Locker::LockIn(GroupId group, std::vector<Lock> locks, MonotonicTime deadline,
                                  Watch* watch) {
  LockedRead read{.group = group, .locks = std::move(locks)};
  if (watch != nullptr) {
    read.watched = read.locks;
    if (watch->only != nullptr) {
      std::erase_if(read.watched,
                    [&](const Lock& lock) { return std::ranges::count(*watch->only, lock) == 0; });
    }
    read.unchanged_since = watch->since;
  } else {
    read.locks = state_.reads.Missing(group, std::move(read.locks));
    if (read.locks.empty()) co_return absl::OkStatus();
  }
  CO_ASSIGN_OR_RETURN(LockedRows reply, co_await Access(std::move(read), deadline));
  if (watch != nullptr && reply.changed) watch->changed = std::move(reply.changed);
  co_return absl::OkStatus();
}

// --- Extending the read set ---

Task<absl::Status> Locker::Extend(Ground ground, Timestamp t, DoDuty do_duty,
                                  MonotonicTime deadline) {
  while (true) {
    std::vector<Task<absl::Status>> tasks;
    for (Duty& duty : state_.reads.Duties(ground, t))
      tasks.push_back(do_duty(std::move(duty), deadline));
    if (tasks.empty()) co_return absl::OkStatus();
    const absl::Status done = co_await AllOrFirstError(std::move(tasks));
    if (done.ok()) co_return done;
    CO_RETURN_IF_ERROR(co_await keeper_.Recover(done, &deadline));
  }
}

Task<absl::Status> Locker::ConfirmThrough(Timestamp t, MonotonicTime deadline) {
  const auto confirm = [this](Duty duty, MonotonicTime end) {
    return Confirm(std::move(duty), end);
  };
  return Extend(Ground::kLock, t, confirm, deadline);
}

Task<absl::Status> Locker::ConfirmThroughNewest() {
  if (!state_.is_open() || HoldsThroughNewest()) co_return absl::OkStatus();
  state_.Probe("txn.read_confirmed_locks");
  const absl::Status confirmed =
      co_await ConfirmThrough(state_.reads.newest(), state_.core.Deadline());
  state_.times.SpendOnLocks(TimelineStep::Kind::kLock);
  co_return confirmed;
}

Task<absl::Status> Locker::ConfirmAll() {
  CO_RETURN_IF_ERROR(co_await ConfirmThrough(kForGood, state_.core.Deadline()));
  keeper_.NoteAllConfirmed();
  co_return absl::OkStatus();
}

Task<absl::Status> Locker::Confirm(Duty duty, MonotonicTime deadline) {
  // No guard lasts for good. Such a request only asks whether the locks are held now.
  const bool guards = duty.until != kForGood;
  proto::KeepAliveRequest request;
  wire::Sign(state_.AttemptIn(duty.group), &request);
  if (guards) request.set_commits_at(duty.until.nanoseconds());
  if (guards && state_.is_open())
    request.set_promise_for(state_.core.options().promise_length.count());
  const absl::StatusOr<proto::KeepAliveReply> reply = co_await state_.core.caller().Call(
      kKeepAlive, duty.group, std::move(request), waits_.AfterWaits(deadline));
  if (!reply.ok()) co_return co_await waits_.NoteMove(duty.group, reply.status(), deadline);
  if (guards) state_.reads.Done(duty, std::max(duty.until, Timestamp(reply->promised())));
  co_return absl::OkStatus();
}

}  // namespace txn
