#include "txn/gateway/read_write/committer.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/task_scope.h"
#include "txn/features.h"
#include "txn/gateway/first_error.h"
#include "txn/gateway/read_write/staging.h"
#include "txn/gateway/session_errors.h"
#include "txn/shard/refusal.h"

namespace txn {

using runtime::Task;
using runtime::Timestamp;
using storage::GroupId;

namespace {

// How long a commit request waits for its locks. It cannot be cancelled meanwhile.
constexpr runtime::Duration kCommitTryMax = std::chrono::milliseconds(100);

}  // namespace

template <typename T>
Task<T> Committer::ShieldedIfPatient(Task<T> task) const {
  return locker_.waits().patient() ? runtime::Shielded(std::move(task)) : std::move(task);
}

Task<absl::StatusOr<Timestamp>> Committer::Commit() {
  CO_RETURN_IF_ERROR(state_.CheckOpen());
  // A session that sets a commit deadline has flushed before.
  if (state_.writes.NeedsStaging() || commit_by_ == Timestamp::Max())
    CO_RETURN_IF_ERROR(co_await Flush());
  state_.times.Spend(TimelineStep::Kind::kSession);
  PendingCommit commit{.deadline = state_.core.Deadline()};
  while (true) {
    // 1. Lock the writes. A prepared transaction must not wait for a lock (TX-2PC).
    CO_RETURN_IF_ERROR(co_await LockForCommit(&commit));
    CO_RETURN_IF_ERROR(co_await state_.hooks.ExtendForCommit(&commit));
    SendWindow::Share share;
    if (state_.writes.buffer().bytes() >= SendWindow::kLargeBytesMin)
      CO_RETURN_IF_ERROR(co_await AwaitWindow(&commit, &share));
    // 2. Each group that was read promises to keep the locks (TX-READ-GUARD).
    // 3. Each group that is written prepares.
    // 4. The coordinator decides, and chooses the timestamp (TX-COMMIT-TS).
    // 5. It waits until that has passed, and only then answers (TX-COMMIT-WAIT).
    absl::StatusOr<Timestamp> outcome = co_await PrepareAndDecide(&commit);
    share.Release();
    // A single group does all five steps in one request, and may turn it back at the first.
    if (!WasTurnedBack(commit, outcome.status())) {
      co_return co_await FinishCommit(&commit.plan, std::move(outcome));
    }
    CO_RETURN_IF_ERROR(co_await TakeBack(&commit, outcome.status()));
  }
}

Task<absl::Status> Committer::Flush() {
  CO_RETURN_IF_ERROR(state_.CheckOpen());
  const bool stages = state_.writes.NeedsStaging();
  if (!stages && (state_.writes.buffer().empty() || state_.ledger.groups().empty() ||
                  !locker_.keeper().MayBeOutOfDate())) {
    co_return absl::OkStatus();
  }
  state_.times.Spend(TimelineStep::Kind::kSession);
  absl::Status flushed;
  if (stages) flushed = co_await StageWrites(&state_, &locker_);
  if (flushed.ok()) flushed = co_await locker_.ConfirmAll();
  state_.times.Spend(stages ? TimelineStep::Kind::kReplication : TimelineStep::Kind::kLock);
  co_return flushed.ok() ? state_.CheckOpen() : state_.Fail(flushed);
}

void Committer::Reset() {
  commit_by_ = Timestamp::Max();
  failure_ = Failure::kOther;
  coordinator_.reset();
  participants_.clear();
}

void Committer::StartOver() {
  Reset();
  started_over_ = true;
}

// --- Locking the writes ---

absl::StatusOr<CommitPlan> Committer::MakePlan() const {
  CommitPlan plan;
  std::optional<ShardLocation> location;
  for (const auto& [group, staged] : state_.writes.staged()) plan.try_emplace(group);
  for (const auto& [key, written] : state_.writes.unstaged().writes()) {
    if (!location || !location->range.Contains(key)) location = state_.core.map().Find(key);
    if (!location) return NoShard(PointRange(key));
    plan[location->group].push_back({key, written.value, written.columns});
  }
  if (!state_.fixed_coordinator || plan.empty()) return plan;
  // TX-FORWARD: the outcome will be asked for there, even if nothing is written there.
  const GroupId coordinator = *state_.fixed_coordinator;
  if (!plan.try_emplace(coordinator).second || state_.HoldsIn(coordinator) ||
      !MissingLocks(coordinator, {}).empty() ||
      state_.core.world().experiments().Without("TX-FORWARD/merges")) {
    return plan;
  }
  state_.Probe("txn.coordinator_without_keys");
  return Refuse(Refusal::Kind::kNotNow, absl::StrCat("shard ", coordinator.value(),
                                                     " has no keys, so it cannot coordinate"));
}

absl::Status Committer::UpdatePlan(CommitPlan* plan) {
  absl::StatusOr<CommitPlan> made = MakePlan();
  if (!made.ok()) return state_.Fail(made.status());
  *plan = *std::move(made);
  return absl::OkStatus();
}

bool Committer::IsLocal(const CommitPlan& plan) const {
  const auto& locked = state_.reads.locked();
  return plan.size() == 1 && state_.writes.staged().empty() &&
         locked.size() == locked.count(plan.begin()->first);
}

std::vector<Lock> Committer::MissingLocks(GroupId group, const std::vector<Write>& writes) const {
  std::vector<Lock> locks;
  locks.reserve(writes.size());
  for (const Write& write : writes) locks.push_back(LockFor(write));
  if (writes.empty() && group == state_.fixed_coordinator && !state_.HoldsIn(group)) {
    // A leader coordinates only a transaction that has a lock in its group. Any will do.
    if (const auto shard = state_.core.map().FindGroup(group); shard && !shard->range.empty())
      locks.push_back({PointRange(shard->range.start), LockMode::kExistence});
  }
  return state_.reads.Missing(group, std::move(locks));
}

Task<absl::Status> Committer::LockWrites() {
  CO_RETURN_IF_ERROR(co_await Flush());
  state_.times.Spend(TimelineStep::Kind::kSession);
  CommitPlan plan;
  CO_RETURN_IF_ERROR(UpdatePlan(&plan));
  const MonotonicTime deadline = state_.core.Deadline();
  Task<absl::Status> first = state_.hooks.LockForCommit(&plan, /*in_one_request=*/false, deadline);
  co_return co_await LockPlan(&plan, std::move(first), deadline);
}

Task<absl::Status> Committer::LockForCommit(PendingCommit* commit) {
  CO_RETURN_IF_ERROR(UpdatePlan(&commit->plan));
  const bool in_one_request = !commit->contended && IsLocal(commit->plan);
  Task<absl::Status> first =
      state_.hooks.LockForCommit(&commit->plan, in_one_request, commit->deadline);
  if (first.has_succeeded() && (in_one_request || commit->plan.empty())) co_return absl::OkStatus();
  const MonotonicTime before = state_.active_at;
  CO_RETURN_IF_ERROR(co_await LockPlan(&commit->plan, std::move(first), commit->deadline));
  co_return state_.active_at == before ? absl::OkStatus() : CheckDeadlineAfterWait();
}

absl::Status Committer::CheckDeadlineAfterWait() {
  if (!locker_.waits().patient() ||
      state_.core.NowLatest().value_or(Timestamp::Min()) <= commit_by_) {
    return absl::OkStatus();
  }
  // A commit request would fail, and give up the locks that took so long to get.
  failure_ = Failure::kWaitedPastDeadline;
  return absl::AbortedError("the transaction missed its commit deadline");
}

Task<absl::Status> Committer::LockPlan(CommitPlan* plan, Task<absl::Status> first,
                                       MonotonicTime deadline) {
  if (!first.has_succeeded()) {
    if (const absl::Status done = co_await std::move(first); !done.ok())
      co_return state_.Fail(done);
    CO_RETURN_IF_ERROR(UpdatePlan(plan));
  }
  while (true) {
    std::vector<Task<absl::Status>> tasks;
    for (const auto& [group, writes] : *plan) {
      state_.ledger.At(group);  // TX-DEADLOCK: each request names the groups of the others.
      std::vector<Lock> missing = MissingLocks(group, writes);
      if (!missing.empty()) tasks.push_back(locker_.LockIn(group, std::move(missing), deadline));
    }
    absl::Status locked = co_await AllOrFirstError(std::move(tasks));
    state_.times.SpendOnLocks(TimelineStep::Kind::kLock);
    if (locked.ok()) co_return state_.CheckOpen();
    locked = co_await locker_.keeper().Recover(locked, &deadline);
    if (!locked.ok()) co_return state_.Fail(locked);
    CO_RETURN_IF_ERROR(UpdatePlan(plan));
  }
}

// --- Preparing and deciding ---

Task<absl::Status> Committer::AwaitWindow(PendingCommit* commit, SendWindow::Share* share) {
  std::pair<size_t, GroupId> largest;
  size_t all = 0;
  for (const auto& [group, writes] : commit->plan) {
    if (state_.core.caller().LeadsHere(group)) continue;
    size_t bytes = 0;
    for (const Write& write : writes)
      bytes += write.key.size() + (write.value ? write.value->size() : 0);
    largest = std::max(largest, {bytes, group});
    all += bytes;
  }
  const MonotonicTime begin = GatewayCore::Now();
  const absl::Status waited = co_await state_.core.AwaitWindow(largest.second, all, share);
  if (!waited.ok()) co_return state_.Fail(waited);
  commit->deadline = commit->deadline + (GatewayCore::Now() - begin);
  CO_RETURN_IF_ERROR(state_.CheckOpen());
  co_return GatewayCore::Now() - begin < state_.core.options().confirm_after
      ? absl::OkStatus()
      : CheckDeadlineAfterWait();
}

Task<absl::StatusOr<Timestamp>> Committer::PrepareAndDecide(PendingCommit* commit) {
  state_.BeginCommit();
  commit->deadline = locker_.waits().AfterWaits(commit->deadline);
  commit->local = IsLocal(commit->plan);
  if (commit->plan.empty()) return CommitReads(commit->deadline);
  return ShieldedIfPatient(commit->local ? CommitInOneGroup(&commit->plan, commit->deadline)
                                         : CommitInGroups(&commit->plan, commit->deadline));
}

// After a refusal for an old ballot or generation, the shard refuses every copy of the request too.
bool Committer::WasTurnedBack(const PendingCommit& commit, const absl::Status& error) const {
  if (error.ok() || !commit.local) return false;
  return StillWaits(error) ||
         (state_.HoldsIn(commit.plan.begin()->first) && locker_.keeper().MayRecoverFrom(error));
}

Task<absl::Status> Committer::TakeBack(PendingCommit* commit, absl::Status error) {
  state_.OpenAgain();
  if (StillWaits(error)) {
    // The wait goes on in an ordinary request, which can be cancelled.
    commit->contended = true;
    state_.reads.EndGuard(commit->plan.begin()->first);
    co_return absl::OkStatus();
  }
  const absl::Status recovered = co_await locker_.keeper().Recover(error, &commit->deadline);
  co_return recovered.ok() && state_.is_open() ? recovered : state_.Fail(recovered);
}

Task<absl::StatusOr<Timestamp>> Committer::FinishCommit(const CommitPlan* plan,
                                                        absl::StatusOr<Timestamp> outcome) {
  state_.times.Spend(TimelineStep::Kind::kWay);
  if (!outcome.ok() && !absl::IsUnknown(outcome.status())) {
    failure_ = Failure::kRefused;
    co_return state_.Fail(outcome.status());
  }
  state_.reads.NoteCommit();
  if (!outcome.ok()) {
    // The transaction may still commit, so its read locks must stay too (TX-READ-GUARD).
    state_.End(TransactionError(outcome.status()));
    co_return state_.end();
  }
  // The written groups release their locks when they apply the outcome.
  state_.ReleaseAllBut(*plan, *outcome);
  state_.End(absl::FailedPreconditionError("the transaction has committed"));
  if (!state_.writes.staged().empty()) {
    co_await ShieldedIfPatient(AwaitInstalls(&state_));
    state_.times.Spend(TimelineStep::Kind::kApply);
  }
  co_return outcome;
}

// --- Without writes ---

Task<absl::StatusOr<Timestamp>> Committer::CommitReads(MonotonicTime deadline) {
  // TX-NO-WRITES: the reads hold at every timestamp from their newest version to the present. One
  // that has passed already needs no commit wait. The guards of the locks usually reach the
  // present, so that no leader is asked.
  CO_ASSIGN_OR_RETURN(const Timestamp now, state_.core.NowLatest());
  // A read without a lock stays true at its own time, even if its rows have changed since.
  const Timestamp passed = state_.reads.has_unlocked() ? Timestamp::Min() : state_.core.Passed();
  const Timestamp floor = std::min(std::max(passed, state_.reads.LockedAt()), now);
  // A new attempt may have used definitions that are newer than the id.
  const Timestamp commits_at =
      std::max({started_over_ ? now : state_.id.begun, state_.reads.newest(), floor});
  const Timestamp held_through = std::max(now, commits_at);
  if (held_through > commit_by_) {
    co_return Refuse(Refusal::Kind::kAborted, "the transaction missed its commit deadline");
  }
  CO_RETURN_IF_ERROR(co_await state_.hooks.ExtendTo(commits_at, deadline));
  state_.Probe("txn.wait.read_only_commit");
  if (commits_at > state_.core.Passed()) {
    CO_RETURN_IF_ERROR(co_await state_.core.WaitUntilAfter(commits_at, deadline));
  }
  state_.times.Spend(TimelineStep::Kind::kCommitWait);
  if (state_.reads.HoldsThrough(Ground::kLock) >= held_through) {
    state_.Probe("txn.commit_under_promises");
  }
  CO_RETURN_IF_ERROR(co_await locker_.ConfirmThrough(held_through, deadline));
  co_return commits_at;
}

// --- With writes ---

CommitCall Committer::CommitFor(GroupId coordinator, CommitPlan* plan) {
  coordinator_ = coordinator;
  CommitCall call{.group = coordinator,
                  .attempt = state_.AttemptIn(coordinator),
                  .writes = std::move(plan->at(coordinator))};
  if (state_.writes.staged().contains(coordinator)) call.staged = StagedIn(&state_, coordinator);
  call.commit_by = commit_by_;
  call.timed = state_.times.on();
  // The node that forwarded the statement may learn of a finalize first, and then needs this flag.
  call.forwarded = state_.fixed_coordinator &&
                   state_.core.world().level().MayAllow(runtime::feature::kFollowingBlocks);
  return call;
}

Task<absl::StatusOr<Timestamp>> Committer::CommitInOneGroup(CommitPlan* plan,
                                                            MonotonicTime deadline) {
  const GroupId group = plan->begin()->first;
  state_.ledger.At(group);
  CommitCall call = CommitFor(group, plan);
  call.locks = MissingLocks(group, call.writes);
  state_.hooks.BeforeCommit(&call);
  const runtime::CancelScope* const scope = co_await runtime::CurrentCancelScope();
  if (!call.locks.empty()) {
    call.attempt.terms = locker_.waits().TermsFor(group, {.scope = scope});
    if (locker_.waits().patient()) call.attempt.terms.try_max = kCommitTryMax;
  }
  absl::StatusOr<Timestamp> decided = co_await Decide(&call, deadline);
  locker_.waits().PassOnToOuter(decided.status(), scope);
  co_return decided;
}

Task<absl::StatusOr<Timestamp>> Committer::CommitInGroups(CommitPlan* plan,
                                                          MonotonicTime deadline) {
  const GroupId coordinator = ChooseCoordinator(*plan);
  CommitCall commit = CommitFor(coordinator, plan);
  state_.hooks.BeforeCommit(&commit);
  for (const auto& [group, writes] : *plan) {
    if (group == coordinator) continue;
    participants_.push_back(group);
    commit.writers.push_back(group);
  }
  runtime::TaskScope prepares(runtime::Executor::Current(), co_await runtime::CurrentCancelScope());
  for (const auto& [group, known] : state_.ledger.groups()) {
    if (group == coordinator || !known.ballot) continue;
    if (!plan->contains(group)) commit.readers.push_back(group);
    prepares.Spawn(SendPrepare(PrepareFor(group, plan), deadline));
  }
  const absl::StatusOr<Timestamp> decided = co_await Decide(&commit, deadline);
  co_await prepares.Close();
  co_return decided;
}

GroupId Committer::ChooseCoordinator(const CommitPlan& plan) const {
  if (state_.fixed_coordinator) return *state_.fixed_coordinator;
  for (const auto& [group, writes] : plan) {
    if (state_.core.caller().LeaderOf(group) == state_.core.world().node()) return group;
  }
  return plan.begin()->first;
}

PrepareCall Committer::PrepareFor(GroupId group, CommitPlan* plan) {
  PrepareCall call{
      .group = group, .attempt = state_.AttemptIn(group), .coordinator = *coordinator_};
  const std::optional<runtime::NodeId> node = state_.core.caller().LeaderOf(*coordinator_);
  call.coordinator_node = node.value_or(runtime::NodeId());
  // A participant beside the coordinator reports to it, and need not wake the gateway's loop.
  call.report_here = node == state_.core.world().node() && !state_.core.caller().LeadsHere(group);
  const auto writes = plan->find(group);
  if (writes != plan->end()) call.writes = std::move(writes->second);
  if (state_.writes.staged().contains(group)) call.staged = StagedIn(&state_, group);
  return call;
}

Task<void> Committer::SendPrepare(PrepareCall call, MonotonicTime deadline) {
  const MonotonicTime sent = GatewayCore::Now();
  absl::StatusOr<proto::PrepareReply> begun = co_await state_.core.Prepare(&call, deadline);
  if (Timeline* const timeline = state_.times.timeline()) {
    timeline->AddBetween(TimelineStep::Kind::kParticipantPrepare, sent, GatewayCore::Now(),
                         call.group);
  }
  if (begun.ok() && begun->has_report()) {
    (co_await state_.core.caller().Call(kReport, *coordinator_, std::move(*begun->mutable_report()),
                                        deadline))
        .status()
        .IgnoreError();
  }
  // Only a refusal calls for an abort. Any other error means that the commit has already ended.
  if (!RefusalOf(begun.status())) co_return;
  (co_await state_.core.Conclude(state_.id, *coordinator_, std::string(begun.status().message()),
                                 participants_, state_.core.Deadline()))
      .status()
      .IgnoreError();
}

// --- The outcome ---

Task<absl::StatusOr<Timestamp>> Committer::Decide(CommitCall* call, MonotonicTime deadline) {
  const GroupId coordinator = call->group;
  const bool held_locks = call->attempt.ballot.has_value();
  state_.Probe("txn.wait.commit_reply");
  const absl::StatusOr<proto::CommitReply> reply = co_await state_.core.Commit(call, deadline);
  state_.times.SpendOnCommit(coordinator,
                             reply.ok() ? reply->times() : proto::CommitTimes::default_instance());
  if (reply.ok()) co_return Timestamp(reply->timestamp());
  const std::optional<Refusal> refusal = RefusalOf(reply.status());
  if (refusal && refusal->kind == Refusal::Kind::kNotNow && held_locks) {
    co_return Refuse(Refusal::Kind::kAborted, refusal->why);
  }
  if (IsWrongRange(reply.status())) {
    (co_await state_.core.Refresh(coordinator, reply.status(), deadline)).IgnoreError();
  }
  if (refusal && refusal->kind != Refusal::Kind::kUnknown) co_return reply.status();
  const absl::StatusOr<Outcome> outcome = co_await state_.core.Conclude(
      state_.id, coordinator, "", participants_, state_.core.Deadline());
  if (!outcome.ok()) {
    co_return Refuse(Refusal::Kind::kUnknown,
                     absl::StrCat("whether transaction ", ToText(state_.id),
                                  " was committed is not known yet; group ", coordinator.value(),
                                  " can tell later: ", std::string(outcome.status().message())));
  }
  if (!outcome->committed) co_return Refuse(Refusal::Kind::kAborted, outcome->why);
  co_return *outcome->committed;
}

}  // namespace txn
