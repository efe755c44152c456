#include "txn/gateway/shortcuts/fast_transaction.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/done.h"

namespace txn {

using runtime::Task;
using runtime::Timestamp;

FastTransaction::FastTransaction(GatewayCore* core, TransactionId id, TransactionOptions* options,
                                 absl::Status refused)
    : ReadWrite(core, id, options, std::move(refused)),
      foreseen_(&state_, options->Takes(Shortcut::kForeseenLocks)),
      kept_(&state_, options->Takes(Shortcut::kKeptRows)),
      parallel_(&state_, &locker_, &locking_reads_, options->Takes(Shortcut::kParallelScans)),
      promised_(&state_, &locking_reads_, &checker_,
                options->spares_locks && options->Takes(Shortcut::kPromisedReads)),
      deferred_(&state_, &locker_.waits(),
                options->defers_locks && options->Takes(Shortcut::kDeferredLocks)),
      ahead_(&state_, options->Takes(Shortcut::kReadAhead)),
      following_(&state_, &locker_, options->Takes(Shortcut::kFollowCommits)) {}

// --- Who serves a read ---

Task<absl::StatusOr<ReadResult>> FastTransaction::Read(ReadQuery query) {
  if (gate_.HoldsBack(query)) return ReadAfterWriters(std::move(query));
  if (promised_.Serves(query)) return promised_.Read(std::move(query));
  if (parallel_.Serves(query)) return parallel_.Read(std::move(query));
  if (ahead_.Accepts(&query)) {
    foreseen_.Set({});  // The commit takes all locks at once.
    return ahead_.Read(std::move(query));
  }
  if (query.at_conflict == AtConflict::kWaitLast) return ReadLast(std::move(query));
  return ReadWrite::Read(std::move(query));
}

Task<absl::StatusOr<ReadResult>> FastTransaction::ReadAfterWriters(ReadQuery query) {
  CO_RETURN_IF_ERROR(state_.CheckOpen());
  state_.times.Spend(TimelineStep::Kind::kSession);
  state_.Probe("txn.block_awaits_followed");
  CO_RETURN_IF_ERROR(co_await following_.AwaitWriters());
  co_return co_await Read(std::move(query));
}

Task<absl::StatusOr<ReadResult>> FastTransaction::ReadLast(ReadQuery query) {
  foreseen_.Set({});  // They would wait without a limit, as a part of this request.
  deferred_.Stop();
  if (deferred_.MustLock()) CO_RETURN_IF_ERROR(co_await locking_reads_.Finish(absl::OkStatus()));
  co_return co_await ReadWrite::Read(std::move(query));
}

Task<absl::Status> FastTransaction::HoldLocksThrough(Timestamp snapshot) {
  // The snapshot shows the transaction's own writes, which may follow from proposed rows.
  if (state_.is_open() && !following_.rows().empty())
    CO_RETURN_IF_ERROR(co_await following_.AwaitWriters());
  co_return co_await ReadWrite::HoldLocksThrough(snapshot);
}

void FastTransaction::Foresee(std::vector<Lock> locks) {
  std::erase_if(locks, [this](const Lock& lock) {
    return lock.mode == LockMode::kExistence && promised_.MaySpareLock(lock.range.start);
  });
  foreseen_.Set(std::move(locks));
}

// --- Within a locking read ---

void FastTransaction::BeforeLookup(Lookup* lookup) {
  kept_.BeforeLookup(lookup);
  foreseen_.BeforeLookup(lookup);
}

void FastTransaction::BeforePart(const Lookup& lookup, LookupPart* part, LockedRead* read) {
  following_.BeforePart(lookup, read);
  kept_.Widen(lookup, part, read);
  foreseen_.BeforePart(read);
  kept_.AddPostponed(lookup, read);
}

void FastTransaction::AfterPart(const Lookup& lookup, const LookupPart& part,
                                const LockedRead& read, const LockedRows& reply) {
  foreseen_.AfterPart(lookup, part, read, reply);
  following_.AfterPart(lookup, part, reply);
  if (!following_.may_be_proposed() && !reply.deferred) kept_.Keep(lookup, part);
}

bool FastTransaction::TryAnswer(LockedRead* read, LockedRows* reply) {
  following_.NameRowsIn(read);
  return deferred_.has_run() && deferred_.TryAnswer(*read, reply);
}

std::optional<Task<bool>> FastTransaction::AwaitAnswer(LockedRead* read, LockedRows* reply) {
  following_.NameRowsIn(read);
  return deferred_.AwaitAnswer(read, reply);
}

void FastTransaction::AfterGrant(const LockedRead& read, const LockedRows& reply, bool at_once) {
  following_.AfterGrant(read, reply);
  if (at_once) {
    deferred_.EndRun();
  } else {
    deferred_.AdvanceRun(read, reply);
  }
}

bool FastTransaction::AwaitsCheck() const {
  return state_.reads.IsSpeculative() && following_.rows().empty();
}

// The rows that were read ahead or followed wait for the gate or the commit.
Task<absl::Status> FastTransaction::ExtendAfterRead() {
  const bool hold = !deferred_.MustLock() &&
                    state_.reads.HoldsThrough(Ground::kSafeTime) >= state_.reads.newest();
  return hold ? runtime::Done() : ExtendUnlocked();
}

Task<absl::Status> FastTransaction::ExtendUnlocked() {
  if (state_.is_open() && deferred_.MustLock()) {
    CO_RETURN_IF_ERROR(
        co_await checker_.Extend(Ground::kDeferred, kForGood, state_.core.Deadline()));
  }
  CO_RETURN_IF_ERROR(co_await locker_.ConfirmThroughNewest());
  co_return co_await checker_.Extend(Ground::kSafeTime, state_.reads.newest(),
                                     state_.core.Deadline());
}

void FastTransaction::KeepAlive(MonotonicTime since) {
  deferred_.ProtectIdleRun();
  ReadWrite::KeepAlive(since);
}

// --- Writes ---

absl::Status FastTransaction::Set(Key&& key, WriteBuffer::Value&& value, ColumnMask columns) {
  following_.rows().NoteWrite(key, columns);
  return ReadWrite::Set(std::move(key), std::move(value), columns);
}

absl::Status FastTransaction::PutAll(const SortedRows& rows) {
  return following_.rows().empty() ? ReadWrite::PutAll(rows) : PutEach(rows);
}

// --- The commit ---

Task<absl::StatusOr<Timestamp>> FastTransaction::Commit() {
  if (state_.is_open()) gate_.CheckDraws().IgnoreError();  // The commit returns its error.
  deferred_.EndRun();
  return ReadWrite::Commit();
}

Task<absl::Status> FastTransaction::LockWrites() {
  CO_RETURN_IF_ERROR(gate_.CheckDraws());
  CO_RETURN_IF_ERROR(co_await ReadWrite::LockWrites());
  if (!promised_.has_reads()) co_return absl::OkStatus();
  CommitPlan plan;
  CO_RETURN_IF_ERROR(committer_.UpdatePlan(&plan));
  if (plan.empty() || promised_.MayCommitUnderSafeTime(plan)) co_return absl::OkStatus();
  // TX-LAST-LOCK: otherwise the commit would take these locks after a last one.
  const absl::Status locked = co_await promised_.LockInstead(&plan, state_.core.Deadline());
  co_return locked.ok() ? state_.CheckOpen() : state_.Fail(locked);
}

Task<absl::Status> FastTransaction::LockForCommit(const CommitPlan* plan, bool in_one_request,
                                                  MonotonicTime deadline) {
  if (in_one_request && !deferred_.MustLock() && ahead_.IsWithin(plan->begin()->first))
    return runtime::Done();
  std::vector<Duty> duties = state_.reads.Duties(Ground::kNone, kForGood);
  if (!plan->empty()) {
    std::ranges::move(state_.reads.Duties(Ground::kDeferred, kForGood), std::back_inserter(duties));
  }
  if (duties.empty()) return runtime::Done();
  std::vector<Lock> locks;
  for (const auto& [group, its_writes] : *plan) {
    for (const Write& write : its_writes) locks.push_back(LockFor(write));
  }
  return LockWithWrites(std::move(duties), std::move(locks), deadline);
}

Task<absl::Status> FastTransaction::LockWithWrites(std::vector<Duty> duties,
                                                   std::vector<Lock> writes,
                                                   MonotonicTime deadline) {
  for (Duty& duty : duties) {
    CO_RETURN_IF_ERROR(co_await checker_.LockUnchanged(std::move(duty), writes, deadline));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> FastTransaction::ExtendForCommit(PendingCommit* commit) {
  while (true) {
    if (!following_.CanBeNamedBy(commit->plan)) {
      CO_RETURN_IF_ERROR(co_await following_.AwaitWriters());
      CO_RETURN_IF_ERROR(state_.CheckOpen());
    }
    if (commit->plan.empty() || !promised_.has_reads()) co_return absl::OkStatus();
    const absl::StatusOr<bool> renewed = co_await promised_.RenewFor(&commit->plan);
    if (!renewed.ok()) co_return state_.Fail(renewed.status());
    if (*renewed) co_return state_.CheckOpen();
    const absl::Status locked = co_await promised_.LockInstead(&commit->plan, commit->deadline);
    if (!locked.ok()) co_return state_.Fail(locked);
    CO_RETURN_IF_ERROR(state_.CheckOpen());
    // With those locks, the commit may need more groups than one.
    CO_RETURN_IF_ERROR(co_await committer_.LockForCommit(commit));
  }
}

// The coordinator checks what it can without a further round trip.
void FastTransaction::BeforeCommit(CommitCall* call) {
  ahead_.BeforeCommit(call);
  following_.BeforeCommit(call);
  call->commit_by = std::min(call->commit_by, state_.reads.HoldsThrough(Ground::kSafeTime));
}

Task<absl::Status> FastTransaction::ExtendTo(Timestamp t, MonotonicTime deadline) {
  if (!state_.reads.has_unlocked()) co_return absl::OkStatus();
  CO_RETURN_IF_ERROR(co_await checker_.Extend(Ground::kSafeTime, t, deadline));
  co_return co_await checker_.Extend(Ground::kDeferred, t, deadline);
}

// --- New beginnings ---

void FastTransaction::PromiseLocks() {
  deferred_.Stop();  // A deferred read that fails would take all locks with it.
  ReadWrite::PromiseLocks();
}

bool FastTransaction::StartOver() {
  if (AwaitsCheck() || !ReadWrite::StartOver()) return false;
  deferred_.Stop();
  return true;
}

Task<bool> FastTransaction::Reopen() {
  if (absl::IsAborted(state_.end()) && MayChangeId()) {
    if (!following_.rows().empty()) (co_await following_.AwaitWriters()).IgnoreError();
    // The rows that it has read may have changed, or may never have existed.
    if (state_.reads.IsSpeculative()) co_return false;
  }
  co_return co_await ReadWrite::Reopen();
}

}  // namespace txn
