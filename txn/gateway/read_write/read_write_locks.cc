// How a transaction takes its locks, and follows them when leaders or shards change (TX-RECLAIM).

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/base/threshold.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/experiments.h"
#include "txn/features.h"
#include "txn/gateway/first_error.h"
#include "txn/gateway/read_write/enclosure.h"
#include "txn/gateway/read_write/read_write.h"
#include "txn/gateway/session_errors.h"
#include "txn/kernel/lock_conflict.h"
#include "txn/leader/deadlock_detector.h"
#include "txn/shard/errors.h"

namespace txn {

using runtime::Task;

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

// --- Taking locks ---

void ReadWrite::LimitLockWaits(runtime::Duration limit, absl::Status error) {
  lock_wait_max_ = limit;
  lock_wait_error_ = std::move(error);
}

ColumnMask ReadWrite::ColumnsToLock(LockMode mode, ColumnMask columns) const {
  if (columns == kAllColumns || !core_.world().level().Allows(runtime::feature::kColumnLocks)) {
    return kAllColumns;
  }
  if (mode == LockMode::kShared) return columns | kRowPresence;
  return mode == LockMode::kExclusive && columns != 0 ? columns : kAllColumns;
}

Attempt ReadWrite::AttemptIn(GroupId group) const {
  const LockLedger::Group* const known = ledger_.Find(group);
  if (known == nullptr || !known->ballot) return {.id = id_, .age = age_};
  return {.id = id_, .age = age_, .ballot = known->ballot, .generation = known->generation};
}

std::optional<runtime::Duration> ReadWrite::WaitMaxWithLastLock(const LockTry& lock_try) const {
  if (!has_last_lock_ || lock_try.for_last_lock) return std::nullopt;
  if (age_.first != id_ && reopenings_ == 0) return kRetryWithLastLockMax;
  if (writes_.bytes() >= kBytesDearToRepeat || !staged_.empty()) return kRetryWithLastLockMax;
  return kWaitWithLastLockMax + 2 * core_.world().network().round_trip();
}

WaitTerms ReadWrite::TermsFor(GroupId group, const LockTry& lock_try) const {
  WaitTerms terms{.withdrawals = withdrawals_};
  if (patient()) {
    if (lock_try.first && ledger_.groups().size() > kGroupsAlwaysNamed) {
      terms.try_max = kUnnamedTryMax;
      return terms;
    }
    // The tries also serve as keep-alives, and end before a second try would begin (TX-PATIENT).
    const GatewayOptions& options = core_.options();
    terms.try_max = std::min({options.attempt_max / 2, options.keep_alive_every, lock_wait_max_});
    if (reads_.Count(Ground::kNone) > 0) terms.try_max = kUncheckedWaitMax;
  } else {
    for (LocalOuter& one : Enclosure::OutersOf(core_, lock_try.scope))
      terms.outers.push_back(std::move(one.outer));
  }
  if (const std::optional<runtime::Duration> limit = WaitMaxWithLastLock(lock_try)) {
    terms.try_max = std::min(*limit, patient() ? terms.try_max : core_.options().attempt_max / 2);
  }
  for (const auto& [other, known] : ledger_.groups()) {
    if (other != group) terms.groups.push_back(other);
  }
  // A transaction without locks is in no deadlock.
  if (patient() && (!terms.groups.empty() || HoldsIn(group))) terms.owner = owner_();
  return terms;
}

Outer ReadWrite::AsOuter() const {
  Outer outer{.id = id_, .age = age_, .owner = patient() ? owner_() : ""};
  for (const auto& [group, known] : ledger_.groups()) outer.groups.push_back(group);
  return outer;
}

void ReadWrite::Abort(const absl::Status& why) {
  if (state_ == State::kOpen) Fail(why).IgnoreError();
}

void ReadWrite::PassOnToOuter(const absl::Status& error, const runtime::CancelScope* scope) const {
  if (patient() || !absl::IsAborted(error)) return;
  const std::optional<Refusal> refusal = RefusalOf(error);
  if (!refusal || !refusal->deadlock) return;
  for (const LocalOuter& one : Enclosure::OutersOf(core_, scope)) {
    if (NamesVictim(refusal->why, one.outer.id)) one.abort(error);
  }
}

MonotonicTime ReadWrite::AfterWaits(MonotonicTime deadline) const {
  return std::max(deadline, waited_at_ + core_.options().call_max);
}

template <typename Reply, typename Send>
Task<absl::StatusOr<Reply>> ReadWrite::AskForLocks(GroupId group, Send send, MonotonicTime deadline,
                                                   bool for_last_lock) {
  const MonotonicTime begin = GatewayCore::Now();
  const runtime::CancelScope* const scope = co_await runtime::CurrentCancelScope();
  for (LockTry lock_try{true, for_last_lock, scope};; lock_try.first = false) {
    absl::StatusOr<Reply> reply = co_await send(lock_try, AfterWaits(deadline));
    if (reply.ok()) co_return reply;
    PassOnToOuter(reply.status(), scope);
    if (!RefusalOf(reply.status())) ledger_.At(group).may_wait = true;
    if (!StillWaits(reply.status())) co_return co_await NoteMove(group, reply.status(), deadline);
    if (state_ == State::kEnded) co_return end_;
    // TX-READ-AHEAD: an outdated row may have led to this lock. The next attempt locks first.
    if (reads_.Count(Ground::kNone) > 0) {
      co_return Refuse(Refusal::Kind::kAborted, "it has met a lock before its reads were checked");
    }
    waited_at_ = GatewayCore::Now();
    if (waited_at_ - begin >= lock_wait_max_) co_return lock_wait_error_;
    if (const auto limit = WaitMaxWithLastLock(lock_try); limit && waited_at_ - begin >= *limit) {
      core_.world().experiments().Probe("txn.last_lock_given_up");
      co_return Refuse(
          Refusal::Kind::kAborted,
          absl::StrCat("its commit would have held up all others: ", reply.status().message()));
    }
  }
}

Task<absl::StatusOr<LockedRows>> ReadWrite::Access(LockedRead read, MonotonicTime deadline) {
  CO_RETURN_IF_ERROR(Sign(&read));
  const runtime::CancelScope* const cancel = co_await runtime::CurrentCancelScope();
  const bool may_call = cancel == nullptr || !cancel->cancelled();
  if (LockedRows reply; may_call && TryAccess(&read, &reply)) co_return reply;
  co_return co_await AwaitAccess(std::move(read), deadline);
}

absl::Status ReadWrite::Sign(LockedRead* read) {
  const GroupId group = read->group;
  std::vector<Lock>& locks = read->locks;
  locks = reads_.Missing(group, std::move(locks));
  if (read->on_conflict == proto::AccessRequest::WOUND) {
    locks = ledger_.Escalate(reads_, core_.map(), group, std::move(locks),
                             core_.options().lock_bytes_max);
  }
  // If locked keys have moved, others may have written them, and this read could contradict an
  // earlier one.
  if (reads_.FindEarlierOwner(group, locks)) {
    return Refuse(Refusal::Kind::kWrongRange, "keys that the transaction had locked were moved");
  }
  ledger_.At(group);
  read->attempt = AttemptIn(group);
  read->following.keys = followed_.Keys();
  read->timed = timeline_.has_value();
  read->promise_for = core_.options().promise_length;
  return absl::OkStatus();
}

bool ReadWrite::TryAccess(LockedRead* read, LockedRows* reply) {
  if (!core_.TryAccess(*read, reply)) return run_ && TryDeferred(*read, reply);
  run_.reset();
  RecordGrant(read, *reply);
  if (timeline_) last_wait_ = {read->group};
  core_.Recycle(std::move(*read));
  return true;
}

Task<absl::StatusOr<LockedRows>> ReadWrite::AwaitAccess(LockedRead read, MonotonicTime deadline) {
  const GroupId group = read.group;
  if (LockedRows rows; MayDefer(read) && co_await AwaitDeferred(&read, &rows)) co_return rows;
  if (ShouldStartRun(read)) read.pin = id_.begun;
  const auto send = [this, &read](const LockTry& lock_try, MonotonicTime end) {
    if (!read.locks.empty()) read.attempt.terms = TermsFor(read.group, lock_try);
    return core_.Access(&read, end);
  };
  const MonotonicTime sent = GatewayCore::Now();
  const bool is_last = read.on_conflict == proto::AccessRequest::WAIT;
  absl::StatusOr<LockedRows> reply =
      co_await AskForLocks<LockedRows>(group, send, deadline, is_last);
  if (!reply.ok()) co_return reply;
  RecordGrant(&read, *reply);
  AdvanceRun(read, *reply);
  if (timeline_) {
    // The locks may have been granted between two tries.
    const runtime::Duration tried = std::max(waited_at_, sent) - sent;
    last_wait_ = {group, std::max(reply->lock_wait, tried), std::move(reply->waited_for)};
  }
  core_.Recycle(std::move(read));
  co_return reply;
}

void ReadWrite::RecordGrant(LockedRead* read, const LockedRows& reply) {
  const GroupId group = read->group;
  LockLedger::Group& known = ledger_.At(group);
  active_at_ = GatewayCore::Now();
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
    known.heard_at = active_at_;
  }
  reads_.AddLocked(group, granted, reply.held_at, reply.promised);
  reads_.Saw(reply.read_through);
  for (const TransactionId& writer : reply.follows) reads_.AddProposed(writer, group);
}

absl::StatusOr<ReadWrite::LocksByGroup> ReadWrite::CutAtShards(std::vector<Lock> locks) const {
  LocksByGroup cut;
  std::optional<ShardLocation> shard;
  for (Lock& lock : locks) {
    while (true) {
      const Key& start = lock.range.start;
      if (!shard || !shard->range.Contains(start)) shard = core_.map().Find(start);
      if (!shard) return NoShard(lock.range);
      if (shard->range.Contains(lock.range)) break;
      cut[shard->group].push_back({{start, shard->range.end}, lock.mode, lock.columns});
      lock.range.start = shard->range.end;
    }
    cut[shard->group].push_back(std::move(lock));
  }
  return cut;
}

Task<absl::Status> ReadWrite::LockAll(std::vector<Lock> locks, MonotonicTime deadline,
                                      Watch* watch) {
  while (true) {
    CO_ASSIGN_OR_RETURN(LocksByGroup cut, CutAtShards(locks));
    std::vector<Task<absl::Status>> tasks;
    for (auto& [group, its] : cut) {
      ledger_.At(group);  // TX-DEADLOCK: each request names the groups of the others.
      tasks.push_back(LockIn(group, std::move(its), deadline, watch));
    }
    const absl::Status locked = co_await AllOrFirstError(std::move(tasks));
    if (locked.ok()) co_return locked;
    CO_RETURN_IF_ERROR(co_await Recover(locked, &deadline));
  }
}

Task<absl::Status> ReadWrite::LockIn(GroupId group, std::vector<Lock> locks, MonotonicTime deadline,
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
    read.locks = reads_.Missing(group, std::move(read.locks));
    if (read.locks.empty()) co_return absl::OkStatus();
  }
  CO_ASSIGN_OR_RETURN(LockedRows reply, co_await Access(std::move(read), deadline));
  if (watch != nullptr && reply.changed) watch->changed = std::move(reply.changed);
  co_return absl::OkStatus();
}

// --- Withdrawing requests ---

Task<absl::Status> ReadWrite::FailRead(absl::Status error) {
  const runtime::CancelScope* const cancel = co_await runtime::CurrentCancelScope();
  const bool interrupted = cancel != nullptr && cancel->cancelled() && error == cancel->reason();
  // A transaction that has read rows before it locked them, or rows of a commit in progress, cannot
  // go on: only the end of this call would have confirmed them.
  if (!interrupted || !patient() || state_ != State::kOpen || IsSpeculative() ||
      !core_.world().level().Allows(runtime::feature::kWithdrawals)) {
    co_return Fail(error);
  }
  ++withdrawals_;
  std::vector<Task<absl::Status>> tasks;
  for (auto& [group, known] : ledger_.groups()) {
    if (std::exchange(known.may_wait, false)) tasks.push_back(WithdrawIn(group));
  }
  const absl::Status withdrawn = co_await runtime::Shielded(AllOrFirstError(std::move(tasks)));
  if (!withdrawn.ok()) Fail(error).IgnoreError();
  co_return error;
}

Task<absl::Status> ReadWrite::WithdrawIn(GroupId group) {
  proto::KeepAliveRequest request;
  wire::Sign(AttemptIn(group), &request);
  request.set_withdrawals(withdrawals_);
  // The client waits for its error meanwhile, so a silent leader gets little time.
  const MonotonicTime deadline =
      GatewayCore::Now() + kWithdrawalMax + 2 * core_.world().network().round_trip();
  const absl::StatusOr<proto::KeepAliveReply> reply =
      co_await core_.caller().Call(kKeepAlive, group, std::move(request), deadline);
  ledger_.At(group).visited = true;
  co_return reply.status();
}

// --- Reclaiming them ---

Task<absl::Status> ReadWrite::NoteMove(GroupId group, absl::Status error, MonotonicTime deadline) {
  if (IsWrongRange(error))
    CO_RETURN_IF_ERROR(co_await core_.Refresh(group, error, AfterWaits(deadline)));
  co_return error;
}

bool ReadWrite::IsLarge() const {
  return spiller_.outgrown() || std::ranges::any_of(ledger_.groups(), [](const auto& one) {
           return one.second.escalated;
         });
}

bool ReadWrite::CanReclaim() const {
  // Leaders of earlier releases report no generation, and know no Reclaim.
  return std::ranges::none_of(ledger_.groups(), [](const auto& one) {
    return one.second.ballot && one.second.generation == 0;
  });
}

bool ReadWrite::MayRecoverFrom(const absl::Status& error) const {
  const std::optional<Refusal> refusal = RefusalOf(error);
  if (!refusal || !CanReclaim()) return false;
  return refusal->kind == Refusal::Kind::kWrongRange || refusal->locks_lost;
}

Task<absl::Status> ReadWrite::Recover(absl::Status error, MonotonicTime* deadline) {
  const std::optional<Refusal> cause = RefusalOf(error);
  entered_.clear();
  while (state_ != State::kEnded && MayRecoverFrom(error) &&
         GatewayCore::Now() < AfterWaits(*deadline)) {
    const MonotonicTime begin = GatewayCore::Now();
    error = co_await ReclaimAll();
    // Checking the keys of a large transaction can take longer than a whole call may.
    if (error.ok() && IsLarge()) *deadline = *deadline + (GatewayCore::Now() - begin);
    if (error.ok()) break;
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(core_.options().backoff_min));
  }
  std::optional<Refusal> end = RefusalOf(error);
  if (!cause || !cause->locks_lost || !end || end->locks_lost || !absl::IsAborted(error)) {
    co_return error;
  }
  // TX-WHY: the user needs to know why the locks were lost, too.
  end->why = absl::StrCat(cause->why, "; ", end->why);
  co_return ToStatus(*end);
}

Task<bool> ReadWrite::Reopen() {
  constexpr int kReopeningsMax = 3;
  if (std::exchange(waited_past_deadline_, false) && state_ == State::kOpen) {
    commit_by_ = Timestamp::Max();
    co_return true;
  }
  // TX-FORWARD: the gateway that has chosen the id would not know a new one.
  if (fixed_coordinator_ || locks_promised_) co_return false;
  const absl::Status aborted = end_;
  if (follows() && absl::IsAborted(aborted)) (co_await AwaitWriters()).IgnoreError();
  // The rows that it has read may have changed, or may never have existed.
  if (reads_.IsSpeculative()) co_return false;
  // Staged parts are bound to the old id.
  if (!std::exchange(commit_failed_, false) || !absl::IsAborted(aborted) || !staged_.empty() ||
      ExplainsConflict(aborted.message()) || !CanReclaim() || ++reopenings_ > kReopeningsMax) {
    co_return false;
  }
  absl::Status refused;
  const TransactionId id = core_.NewId(&refused);
  if (!refused.ok()) co_return false;
  id_ = id;
  state_ = State::kOpen;
  end_ = absl::OkStatus();
  coordinator_.reset();
  participants_.clear();
  spares_locks_ = false;  // The commit may have missed a safe time, so the next one takes locks.
  commit_by_ = Timestamp::Max();
  for (auto& [group, known] : ledger_.groups()) {
    known.ballot.reset();
    known.telling = false;
  }
  core_.Add(this);

  absl::Status reclaimed = co_await ReclaimAll();
  MonotonicTime deadline = core_.Deadline();
  if (!reclaimed.ok()) reclaimed = co_await Recover(reclaimed, &deadline);
  Spend(TimelineStep::Kind::kLock);
  if (!reclaimed.ok()) Fail(aborted).IgnoreError();
  co_return state_ == State::kOpen;
}

// The ledger and the read set change only if all locks are confirmed. Until then the ledger names
// the old generations, and the shards that gave keys away refuse the transaction.
Task<absl::Status> ReadWrite::ReclaimAll() {
  Reclaimed reclaimed;
  std::vector<Task<absl::Status>> tasks;
  for (const auto& [from, locked] : reads_.locked()) {
    absl::StatusOr<LocksByGroup> cut = CutAtShards(reads_.LocksIn(from));
    if (!cut.ok()) co_return Refuse(Refusal::Kind::kWrongRange, cut.status().message());
    for (auto& [at, locks] : *cut) {
      ledger_.At(at).visited = true;
      tasks.push_back(Reclaim(from, at, std::move(locks), &reclaimed));
    }
  }
  CO_RETURN_IF_ERROR(co_await AllOrFirstError(std::move(tasks)));
  for (auto& [group, known] : ledger_.groups()) {
    LockLedger::Group& now = reclaimed.ledger.At(group);
    now.escalated = known.escalated;
    now.telling = known.telling;
    now.visited = true;
    known = std::move(now);
  }
  reads_.ReplaceLocks(std::move(reclaimed.reads));
  must_reclaim_ = false;
  co_return absl::OkStatus();
}

Task<absl::Status> ReadWrite::Reclaim(GroupId from, GroupId at, std::vector<Lock> locks,
                                      Reclaimed* reclaimed) {
  proto::ReclaimRequest request;
  wire::Sign(AttemptIn(at), &request);
  if (from != at) request.clear_ballot();
  request.set_held_at(reads_.locked().at(from).at.nanoseconds());
  request.set_acquire(!locks_promised_);
  wire::Encode(locks, request.mutable_locks());
  const auto send = [this, at, &request](const LockTry& lock_try, MonotonicTime end) {
    wire::Encode(TermsFor(at, lock_try), request.mutable_terms());
    return core_.caller().CallPatiently(kReclaim, at, request, end);
  };
  while (!request.locks().empty()) {
    absl::StatusOr<proto::ReclaimReply> reply =
        co_await AskForLocks<proto::ReclaimReply>(at, send, core_.Deadline());
    if (const auto refusal = RefusalOf(reply.status());
        locks_promised_ && refusal && refusal->locks_lost) {
      core_.world().experiments().Probe("txn.promised_lock_lost");
      co_return Refuse(Refusal::Kind::kAborted, "a promised lock is not taken again");
    }
    CO_RETURN_IF_ERROR(reply.status());
    LockLedger::Group& known = reclaimed->ledger.At(at);
    const paxos::Ballot ballot = wire::Decode(reply->ballot());
    if (known.ballot && (known.ballot != ballot || known.generation != reply->generation())) {
      co_return Refuse(Refusal::Kind::kWrongRange, "a shard changed while locks were reclaimed");
    }
    known.generation = reply->generation();
    known.ballot = ballot;
    known.heard_at = GatewayCore::Now();
    reclaimed->reads.AddLocked(at, std::exchange(locks, {}), Timestamp(reply->held_at()));
    request.mutable_locks()->Swap(reply->mutable_unchecked());
  }
  co_return absl::OkStatus();
}

}  // namespace txn
