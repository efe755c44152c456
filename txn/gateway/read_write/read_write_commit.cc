// How a transaction commits. Commit() follows section 4.2.1 of the Spanner paper.
#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/task_scope.h"
#include "runtime/world/experiments.h"
#include "txn/features.h"
#include "txn/gateway/first_error.h"
#include "txn/gateway/read_write/read_write.h"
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
Task<T> ReadWrite::ShieldedIfPatient(Task<T> task) const {
  return patient() ? runtime::Shielded(std::move(task)) : std::move(task);
}

Task<absl::StatusOr<Timestamp>> ReadWrite::Commit() {
  CO_RETURN_IF_ERROR(CheckOpen());
  CO_RETURN_IF_ERROR(CheckDraws());
  // A session that sets a commit deadline has flushed before.
  if (NeedsStaging() || commit_by_ == Timestamp::Max()) CO_RETURN_IF_ERROR(co_await Flush());
  Spend(TimelineStep::Kind::kSession);
  run_.reset();
  PendingCommit commit{.deadline = core_.Deadline()};
  while (true) {
    // 1. Lock the writes. A prepared transaction must not wait for a lock (TX-2PC).
    CO_RETURN_IF_ERROR(co_await LockForCommit(&commit));
    // 2. Extend the read set, so that the reads hold at the commit timestamp (TX-READ-SET).
    CO_RETURN_IF_ERROR(co_await ExtendForCommit(&commit));
    // 3. Every group prepares. 4. The coordinator decides, and chooses the timestamp
    // (TX-COMMIT-TS). 5. It waits until that has passed, and only then answers (TX-COMMIT-WAIT).
    absl::StatusOr<Timestamp> outcome = co_await PrepareAndDecide(&commit);
    // A single group does all five steps in one request, and may turn it back at the first.
    if (!WasTurnedBack(commit, outcome.status())) {
      co_return co_await FinishCommit(&commit.plan, std::move(outcome));
    }
    CO_RETURN_IF_ERROR(co_await TakeBack(&commit, outcome.status()));
  }
}

// --- Locking the writes ---

absl::StatusOr<ReadWrite::Plan> ReadWrite::MakePlan() const {
  Plan plan;
  std::optional<ShardLocation> location;
  for (const auto& [group, staged] : staged_) plan.try_emplace(group);
  for (const auto& [key, written] : (staged_.empty() ? writes_ : after_staging_).writes()) {
    if (!location || !location->range.Contains(key)) location = core_.map().Find(key);
    if (!location) return NoShard(PointRange(key));
    plan[location->group].push_back({key, written.value, written.columns});
  }
  if (!fixed_coordinator_ || plan.empty()) return plan;
  // TX-FORWARD: the outcome will be asked for there, even if nothing is written there.
  const GroupId coordinator = *fixed_coordinator_;
  if (!plan.try_emplace(coordinator).second || HoldsIn(coordinator) ||
      !MissingLocks(coordinator, {}).empty() ||
      core_.world().experiments().Without("TX-FORWARD/merges")) {
    return plan;
  }
  core_.world().experiments().Probe("txn.coordinator_without_keys");
  return Refuse(Refusal::Kind::kNotNow, absl::StrCat("shard ", coordinator.value(),
                                                     " has no keys, so it cannot coordinate"));
}

absl::Status ReadWrite::UpdatePlan(Plan* plan) {
  absl::StatusOr<Plan> made = MakePlan();
  if (!made.ok()) return Fail(made.status());
  *plan = *std::move(made);
  return absl::OkStatus();
}

bool ReadWrite::IsLocal(const Plan& plan) const {
  if (plan.size() != 1 || !staged_.empty()) return false;
  const GroupId group = plan.begin()->first;
  if (reads_.Count(Ground::kLock) > reads_.locked().count(group)) return false;
  const auto is_in_group = [&](const Lock& lock) {
    const std::optional<ShardLocation> shard = core_.map().Find(lock.range.start);
    return shard && shard->group == group;
  };
  return std::ranges::all_of(reads_.Duties(Ground::kNone, kForGood), [&](const Duty& duty) {
    return std::ranges::all_of(duty.locks, is_in_group);
  });
}

std::vector<Lock> ReadWrite::MissingLocks(GroupId group, const std::vector<Write>& writes) const {
  std::vector<Lock> locks;
  locks.reserve(writes.size());
  for (const Write& write : writes) locks.push_back(LockFor(write));
  if (writes.empty() && group == fixed_coordinator_ && !HoldsIn(group)) {
    // A leader coordinates only a transaction that has a lock in its group. Any will do.
    if (const auto shard = core_.map().FindGroup(group); shard && !shard->range.empty())
      locks.push_back({PointRange(shard->range.start), LockMode::kExistence});
  }
  return reads_.Missing(group, std::move(locks));
}

Task<absl::Status> ReadWrite::LockWrites() {
  CO_RETURN_IF_ERROR(CheckDraws());
  CO_RETURN_IF_ERROR(co_await Flush());
  Spend(TimelineStep::Kind::kSession);
  Plan plan;
  CO_RETURN_IF_ERROR(UpdatePlan(&plan));
  CO_RETURN_IF_ERROR(co_await LockPlan(&plan, core_.Deadline()));
  if (plan.empty() || reads_.Count(Ground::kSafeTime) == 0 || MayCommitUnderSafeTime(plan))
    co_return absl::OkStatus();
  // TX-LAST-LOCK: otherwise the commit would take these locks after a last one.
  const absl::Status locked = co_await LockInPlaceOfSafeTime(&plan, core_.Deadline());
  co_return locked.ok() ? CheckOpen() : Fail(locked);
}

Task<absl::Status> ReadWrite::LockForCommit(PendingCommit* commit) {
  CO_RETURN_IF_ERROR(UpdatePlan(&commit->plan));
  if (commit->plan.empty() && reads_.Count(Ground::kNone) == 0) co_return absl::OkStatus();
  if (!commit->contended && !MustLockDeferred() && IsLocal(commit->plan))
    co_return absl::OkStatus();
  const MonotonicTime before = active_at_;
  CO_RETURN_IF_ERROR(co_await LockPlan(&commit->plan, commit->deadline));
  if (!patient() || active_at_ == before ||
      core_.NowLatest().value_or(Timestamp::Min()) <= commit_by_) {
    co_return absl::OkStatus();
  }
  // A commit request would fail, and give up the locks that took so long to get.
  waited_past_deadline_ = true;
  co_return absl::AbortedError("the transaction missed its commit deadline");
}

Task<absl::Status> ReadWrite::LockPlan(Plan* plan, MonotonicTime deadline) {
  // The keys that were read without their locks are locked and checked in the same round trip.
  std::vector<Duty> duties = reads_.Duties(Ground::kNone, kForGood);
  if (!plan->empty()) {
    std::ranges::move(reads_.Duties(Ground::kDeferred, kForGood), std::back_inserter(duties));
  }
  for (Duty& duty : duties) {
    std::vector<Lock> locks;
    for (const auto& [group, writes] : *plan) {
      for (const Write& write : writes) locks.push_back(LockFor(write));
    }
    const absl::Status locked = co_await LockUnchanged(std::move(duty), std::move(locks), deadline);
    if (!locked.ok()) co_return Fail(locked);
    CO_RETURN_IF_ERROR(UpdatePlan(plan));  // Keys may have moved meanwhile.
  }
  while (true) {
    std::vector<Task<absl::Status>> tasks;
    for (const auto& [group, writes] : *plan) {
      ledger_.At(group);  // TX-DEADLOCK: each request names the groups of the others.
      std::vector<Lock> missing = MissingLocks(group, writes);
      if (!missing.empty()) tasks.push_back(LockIn(group, std::move(missing), deadline));
    }
    absl::Status locked = co_await AllOrFirstError(std::move(tasks));
    SpendOnLocks(TimelineStep::Kind::kLock);
    if (locked.ok()) co_return CheckOpen();
    locked = co_await Recover(locked, &deadline);
    if (!locked.ok()) co_return Fail(locked);
    CO_RETURN_IF_ERROR(UpdatePlan(plan));
  }
}

// --- Extending the read set ---

bool ReadWrite::CanFollow(const Plan& plan) const {
  const auto is_named = [&](const Duty& duty) {
    return plan.size() == 1 && staged_.empty() && plan.contains(duty.group);
  };
  return std::ranges::all_of(reads_.Duties(Ground::kProposedCommit, kForGood), is_named);
}

// The commit itself does what it can without a further round trip. Each group guards its locks when
// it prepares (TX-READ-GUARD). A single group checks the keys that were read ahead, and the commits
// that were followed. The coordinator refuses a timestamp above the safe times.
Task<absl::Status> ReadWrite::ExtendForCommit(PendingCommit* commit) {
  while (true) {
    if (!CanFollow(commit->plan)) {
      CO_RETURN_IF_ERROR(co_await AwaitWriters());
      CO_RETURN_IF_ERROR(CheckOpen());
    }
    if (commit->plan.empty() || reads_.Count(Ground::kSafeTime) == 0) co_return absl::OkStatus();
    const absl::StatusOr<bool> renewed = co_await RenewSafeTimeFor(&commit->plan);
    if (!renewed.ok()) co_return Fail(renewed.status());
    if (*renewed) co_return CheckOpen();
    const absl::Status locked = co_await LockInPlaceOfSafeTime(&commit->plan, commit->deadline);
    if (!locked.ok()) co_return Fail(locked);
    CO_RETURN_IF_ERROR(CheckOpen());
    // With those locks, the commit may need more groups than one.
    CO_RETURN_IF_ERROR(co_await LockForCommit(commit));
  }
}

// --- Preparing and deciding ---

Task<absl::StatusOr<Timestamp>> ReadWrite::PrepareAndDecide(PendingCommit* commit) {
  state_ = State::kCommitting;
  commit->deadline = AfterWaits(commit->deadline);
  commit->local = IsLocal(commit->plan);
  if (commit->plan.empty()) return CommitReads(commit->deadline);
  return ShieldedIfPatient(commit->local ? CommitInOneGroup(&commit->plan, commit->deadline)
                                         : CommitInGroups(&commit->plan, commit->deadline));
}

// After a refusal for an old ballot or generation, the shard refuses every copy of the request too.
bool ReadWrite::WasTurnedBack(const PendingCommit& commit, const absl::Status& error) const {
  if (error.ok() || !commit.local) return false;
  return StillWaits(error) || (HoldsIn(commit.plan.begin()->first) && MayRecoverFrom(error));
}

Task<absl::Status> ReadWrite::TakeBack(PendingCommit* commit, absl::Status error) {
  state_ = State::kOpen;
  if (StillWaits(error)) {
    // The wait goes on in an ordinary request, which can be cancelled.
    commit->contended = true;
    reads_.EndGuard(commit->plan.begin()->first);
    co_return absl::OkStatus();
  }
  const absl::Status recovered = co_await Recover(error, &commit->deadline);
  co_return recovered.ok() && state_ == State::kOpen ? recovered : Fail(recovered);
}

Task<absl::StatusOr<Timestamp>> ReadWrite::FinishCommit(const Plan* plan,
                                                        absl::StatusOr<Timestamp> outcome) {
  Spend(TimelineStep::Kind::kWay);
  if (outcome.ok() || absl::IsUnknown(outcome.status())) reads_.Settle(Ground::kNone);
  if (!absl::IsAborted(outcome.status())) reads_.Settle(Ground::kProposedCommit);
  if (!outcome.ok()) {
    commit_failed_ = !absl::IsUnknown(outcome.status());
    if (commit_failed_) co_return Fail(outcome.status());
    // The transaction may still commit, so its read locks must stay too (TX-READ-GUARD).
    End(State::kEnded, TransactionError(outcome.status()));
    co_return end_;
  }
  // The written groups release their locks when they apply the outcome.
  ReleaseAllBut(*plan, *outcome);
  End(State::kEnded, absl::FailedPreconditionError("the transaction has committed"));
  if (!staged_.empty()) {
    co_await ShieldedIfPatient(AwaitInstalls());
    Spend(TimelineStep::Kind::kApply);
  }
  co_return outcome;
}

// --- Without writes ---

Task<absl::StatusOr<Timestamp>> ReadWrite::CommitReads(MonotonicTime deadline) {
  // TX-NO-WRITES: the reads hold at every timestamp from their newest version to the present. One
  // that has passed already needs no commit wait. The guards of the locks usually reach the
  // present, so that no leader is asked.
  CO_ASSIGN_OR_RETURN(const Timestamp now, core_.NowLatest());
  // Reads under a safe time stay true at their own time, even if their rows have changed since.
  const bool unlocked = reads_.Count(Ground::kSafeTime) + reads_.Count(Ground::kDeferred) > 0;
  const Timestamp passed = unlocked ? Timestamp::Min() : core_.Passed();
  const Timestamp floor = std::min(std::max(passed, reads_.LockedAt()), now);
  // A new attempt may have used definitions that are newer than the id.
  const Timestamp commits_at = std::max({started_over_ ? now : id_.begun, reads_.newest(), floor});
  const Timestamp held_through = std::max(now, commits_at);
  if (held_through > commit_by_) {
    co_return Refuse(Refusal::Kind::kAborted, "the transaction missed its commit deadline");
  }
  if (unlocked) {
    CO_RETURN_IF_ERROR(co_await Extend(Ground::kSafeTime, commits_at, deadline));
    CO_RETURN_IF_ERROR(co_await Extend(Ground::kDeferred, commits_at, deadline));
  }
  core_.world().experiments().Probe("txn.wait.read_only_commit");
  if (commits_at > core_.Passed()) {
    CO_RETURN_IF_ERROR(co_await core_.WaitUntilAfter(commits_at, deadline));
  }
  Spend(TimelineStep::Kind::kCommitWait);
  if (reads_.HoldsThrough(Ground::kLock) >= held_through) {
    core_.world().experiments().Probe("txn.commit_under_promises");
  }
  CO_RETURN_IF_ERROR(co_await Extend(Ground::kLock, held_through, deadline));
  co_return commits_at;
}

// --- With writes ---

Task<absl::StatusOr<Timestamp>> ReadWrite::CommitInOneGroup(Plan* plan, MonotonicTime deadline) {
  auto& [group, writes] = *plan->begin();
  ledger_.At(group);
  CommitCall call{.group = group, .attempt = AttemptIn(group), .writes = std::move(writes)};
  call.locks = MissingLocks(group, call.writes);
  for (const Duty& duty : reads_.Duties(Ground::kNone, kForGood)) {
    call.locks.insert(call.locks.end(), duty.locks.begin(), duty.locks.end());
    call.watched.insert(call.watched.end(), duty.locks.begin(), duty.locks.end());
    call.unchanged_since = duty.since;
  }
  const runtime::CancelScope* const scope = co_await runtime::CurrentCancelScope();
  if (!call.locks.empty()) {
    call.attempt.terms = TermsFor(group, {.scope = scope});
    if (patient()) call.attempt.terms.try_max = kCommitTryMax;
  }
  absl::StatusOr<Timestamp> decided = co_await Decide(&call, deadline);
  PassOnToOuter(decided.status(), scope);
  co_return decided;
}

Task<absl::StatusOr<Timestamp>> ReadWrite::CommitInGroups(Plan* plan, MonotonicTime deadline) {
  const GroupId coordinator = ChooseCoordinator(*plan);
  coordinator_ = coordinator;
  CommitCall commit{.group = coordinator,
                    .attempt = AttemptIn(coordinator),
                    .writes = std::move(plan->at(coordinator))};
  if (staged_.contains(coordinator)) commit.staged = StagedIn(coordinator);
  for (const auto& [group, writes] : *plan) {
    if (group == coordinator) continue;
    participants_.push_back(group);
    commit.writers.push_back(group);
  }
  runtime::TaskScope prepares(runtime::Executor::Current(), co_await runtime::CurrentCancelScope());
  for (const auto& [group, known] : ledger_.groups()) {
    if (group == coordinator || !known.ballot) continue;
    if (!plan->contains(group)) commit.readers.push_back(group);
    prepares.Spawn(SendPrepare(PrepareFor(group, plan), deadline));
  }
  const absl::StatusOr<Timestamp> decided = co_await Decide(&commit, deadline);
  co_await prepares.Close();
  co_return decided;
}

GroupId ReadWrite::ChooseCoordinator(const Plan& plan) const {
  if (fixed_coordinator_) return *fixed_coordinator_;
  for (const auto& [group, writes] : plan) {
    if (core_.caller().LeaderOf(group) == core_.world().node()) return group;
  }
  return plan.begin()->first;
}

PrepareCall ReadWrite::PrepareFor(GroupId group, Plan* plan) {
  PrepareCall call{.group = group, .attempt = AttemptIn(group), .coordinator = *coordinator_};
  const std::optional<runtime::NodeId> node = core_.caller().LeaderOf(*coordinator_);
  call.coordinator_node = node.value_or(runtime::NodeId());
  // A participant beside the coordinator reports to it, and need not wake the gateway's loop.
  call.report_here = node == core_.world().node() && !core_.caller().LeadsHere(group);
  const auto writes = plan->find(group);
  if (writes != plan->end()) call.writes = std::move(writes->second);
  if (staged_.contains(group)) call.staged = StagedIn(group);
  return call;
}

Task<void> ReadWrite::SendPrepare(PrepareCall call, MonotonicTime deadline) {
  const MonotonicTime sent = GatewayCore::Now();
  absl::StatusOr<proto::PrepareReply> begun = co_await core_.Prepare(&call, deadline);
  if (timeline_) {
    timeline_->AddBetween(TimelineStep::Kind::kParticipantPrepare, sent, GatewayCore::Now(),
                          call.group);
  }
  if (begun.ok() && begun->has_report()) {
    (co_await core_.caller().Call(kReport, *coordinator_, std::move(*begun->mutable_report()),
                                  deadline))
        .status()
        .IgnoreError();
  }
  // Only a refusal calls for an abort. Any other error means that the commit has already ended.
  if (!RefusalOf(begun.status())) co_return;
  (co_await core_.Conclude(id_, *coordinator_, std::string(begun.status().message()), participants_,
                           core_.Deadline()))
      .status()
      .IgnoreError();
}

// --- The outcome ---

Task<absl::StatusOr<Timestamp>> ReadWrite::Decide(CommitCall* call, MonotonicTime deadline) {
  const GroupId coordinator = call->group;
  coordinator_ = coordinator;
  const bool held_locks = call->attempt.ballot.has_value();
  call->commit_by = std::min(commit_by_, reads_.HoldsThrough(Ground::kSafeTime));
  call->timed = timeline_.has_value();
  // The node that forwarded the statement may learn of a finalize first, and then needs this flag.
  call->forwarded =
      fixed_coordinator_ && core_.world().level().MayAllow(runtime::feature::kFollowingBlocks);
  for (const Duty& duty : reads_.Duties(Ground::kProposedCommit, kForGood)) {
    call->follows.push_back(duty.writer);
  }
  core_.world().experiments().Probe("txn.wait.commit_reply");
  const absl::StatusOr<proto::CommitReply> reply = co_await core_.Commit(call, deadline);
  SpendOnCommit(coordinator, reply.ok() ? reply->times() : proto::CommitTimes::default_instance());
  if (reply.ok()) co_return Timestamp(reply->timestamp());
  const std::optional<Refusal> refusal = RefusalOf(reply.status());
  if (refusal && refusal->kind == Refusal::Kind::kNotNow && held_locks) {
    co_return Refuse(Refusal::Kind::kAborted, refusal->why);
  }
  if (IsWrongRange(reply.status())) {
    (co_await core_.Refresh(coordinator, reply.status(), deadline)).IgnoreError();
  }
  if (refusal && refusal->kind != Refusal::Kind::kUnknown) co_return reply.status();
  const absl::StatusOr<Outcome> outcome =
      co_await core_.Conclude(id_, coordinator, "", participants_, core_.Deadline());
  if (!outcome.ok()) {
    co_return Refuse(Refusal::Kind::kUnknown,
                     absl::StrCat("whether transaction ", ToText(id_),
                                  " was committed is not known yet; group ", coordinator.value(),
                                  " can tell later: ", std::string(outcome.status().message())));
  }
  if (!outcome->committed) co_return Refuse(Refusal::Kind::kAborted, outcome->why);
  co_return *outcome->committed;
}

}  // namespace txn
