// The gateway's commit paths: without writes, in one group, and across groups.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/deadline.h"
#include "runtime/experiments.h"
#include "runtime/status_macros.h"
#include "runtime/task_scope.h"
#include "txn/gateway/first_error.h"
#include "txn/gateway/read_write.h"
#include "txn/gateway/session_errors.h"
#include "txn/shard/refusal.h"

namespace txn {

using runtime::Task;
using runtime::Timestamp;
using storage::GroupId;

namespace {

// How long a commit request waits for its locks. It cannot be cancelled meanwhile.
constexpr runtime::Duration kCommitTryMax = std::chrono::milliseconds(100);

// Returns OK once another transaction has committed in `group`, and its timestamp has passed.
Task<absl::Status> AwaitFollowed(GatewayCore* core, TransactionId id, GroupId group) {
  const absl::StatusOr<Outcome> outcome =
      co_await core->Conclude(id, group, "", {}, core->Deadline());
  if (outcome.ok() && outcome->committed) co_return absl::OkStatus();
  if (!outcome.ok() && !RefusalOf(outcome.status())) co_return outcome.status();
  co_return Refuse(Refusal::Kind::kAborted,
                   absl::StrCat("it has read rows of transaction ", ToText(id),
                                ", which is not known to have committed"));
}

}  // namespace

template <typename T>
Task<T> ReadWrite::ShieldedIfPatient(Task<T> task) const {
  return patient() ? runtime::Shielded(std::move(task)) : std::move(task);
}

Task<absl::StatusOr<Timestamp>> ReadWrite::Commit() {
  CO_RETURN_IF_ERROR(CheckOpen());
  // A session that sets a commit deadline has flushed before.
  if (NeedsStaging() || commit_by_ == Timestamp::Max()) CO_RETURN_IF_ERROR(co_await Flush());
  Spend(TimelineStep::Kind::kSession);
  MonotonicTime deadline = core_.Deadline();
  absl::StatusOr<Plan> plan;
  absl::StatusOr<Timestamp> committed;
  for (bool contended = false;;) {
    plan = MakePlan();
    if (!plan.ok()) co_return Fail(plan.status());
    // TX-2PC: a prepared transaction must not wait for a lock, so all locks are taken first.
    if ((!plan->empty() || !unlocked_.empty()) && (contended || !IsLocal(*plan))) {
      CO_RETURN_IF_ERROR(co_await LockForCommit(&*plan, deadline));
    }
    if (!CanFollow(*plan)) {
      CO_RETURN_IF_ERROR(co_await AwaitWriters());
      CO_RETURN_IF_ERROR(CheckOpen());
    }
    if (!promised_.empty() && !plan->empty()) {
      CO_ASSIGN_OR_RETURN(const bool renewed, co_await CoverPromisedReads(&*plan, deadline));
      if (!renewed) continue;
    }
    deadline = AfterWaits(deadline);
    state_ = State::kCommitting;
    if (!IsLocal(*plan)) {
      committed = co_await (plan->empty() ? CommitReads(deadline)
                                          : ShieldedIfPatient(CommitInGroups(&*plan, deadline)));
      break;
    }
    const GroupId group = plan->begin()->first;
    committed = co_await ShieldedIfPatient(CommitInOneGroup(&*plan, deadline));
    if (StillWaits(committed.status())) {
      // Nothing has begun. The wait goes on in an ordinary request, which can be cancelled.
      state_ = State::kOpen;
      contended = true;
      ledger_.At(group).promised = Timestamp::Min();
      continue;
    }
    if (committed.ok() || !ledger_.Holds(group) || !MayRecoverFrom(committed.status())) break;
    // The shard refuses every request with the old ballot and generation, so nothing has begun.
    state_ = State::kOpen;
    const absl::Status recovered = co_await Recover(committed.status(), &deadline);
    if (!recovered.ok() || state_ != State::kOpen) co_return Fail(recovered);
  }
  Spend(TimelineStep::Kind::kWay);
  if (committed.ok() || absl::IsUnknown(committed.status())) unlocked_.Confirmed();
  if (!absl::IsAborted(committed.status())) followed_.clear();
  if (!committed.ok()) {
    commit_failed_ = !absl::IsUnknown(committed.status());
    if (commit_failed_) co_return Fail(committed.status());
    // The transaction may still commit, so its read locks must stay too (TX-READ-GUARD).
    End(State::kEnded, TransactionError(committed.status()));
    co_return end_;
  }
  // The written groups release their locks when they apply the outcome.
  ReleaseAllBut(*plan, *committed);
  End(State::kEnded, absl::FailedPreconditionError("the transaction has committed"));
  if (!staged_.empty()) {
    co_await ShieldedIfPatient(AwaitInstalls());
    Spend(TimelineStep::Kind::kApply);
  }
  co_return committed;
}

absl::StatusOr<ReadWrite::Plan> ReadWrite::MakePlan() const {
  Plan plan;
  std::optional<ShardLocation> location;
  for (const auto& [group, staged] : staged_) plan.try_emplace(group);
  for (const auto& [key, written] : (staged_.empty() ? writes_ : after_staging_).writes()) {
    if (!location || !location->range.Contains(key)) location = core_.map().Find(key);
    if (!location) return NoShard(PointRange(key));
    plan[location->group].push_back({key, written.value});
  }
  // TX-FORWARD: the outcome will be asked for there, even if nothing is written there.
  if (fixed_coordinator_ && !plan.empty()) plan.try_emplace(*fixed_coordinator_);
  return plan;
}

bool ReadWrite::CanFollow(const Plan& plan) const {
  return std::ranges::all_of(followed_, [&](const auto& writer) {
    return plan.size() == 1 && staged_.empty() && plan.contains(writer.second);
  });
}

Task<absl::Status> ReadWrite::AwaitWriters() {
  may_follow_ = false;
  if (followed_.empty()) co_return absl::OkStatus();
  std::vector<Task<absl::Status>> tasks;
  tasks.reserve(followed_.size());
  for (const auto& [id, group] : followed_) tasks.push_back(AwaitFollowed(&core_, id, group));
  const absl::Status committed = co_await AllOrFirstError(std::move(tasks));
  SpendOnLocks(TimelineStep::Kind::kLock);
  if (!committed.ok())
    co_return state_ == State::kOpen ? Fail(committed) : TransactionError(committed);
  followed_.clear();
  co_return absl::OkStatus();
}

bool ReadWrite::IsLocal(const Plan& plan) const {
  if (plan.size() != 1 || !staged_.empty() || HoldsBesides(plan.begin()->first)) return false;
  return std::ranges::all_of(unlocked_.locks(), [&](const Lock& lock) {
    const std::optional<ShardLocation> shard = core_.map().Find(lock.range.start);
    return shard && shard->group == plan.begin()->first;
  });
}

bool ReadWrite::HoldsBesides(GroupId group) const {
  for (const auto& [other, known] : ledger_.groups()) {
    if (other != group && known.ballot) return true;
  }
  return false;
}

std::vector<Lock> ReadWrite::MissingLocks(GroupId group, const std::vector<Write>& writes) const {
  std::vector<Lock> locks;
  locks.reserve(writes.size());
  for (const Write& write : writes) locks.push_back(LockFor(write));
  if (writes.empty() && group == fixed_coordinator_ && !ledger_.Holds(group)) {
    // A leader coordinates only a transaction that has a lock in its group. Any will do.
    if (const auto shard = core_.map().FindGroup(group); shard && !shard->range.empty())
      locks.push_back({PointRange(shard->range.start), LockMode::kExistence});
  }
  return ledger_.Missing(group, std::move(locks));
}

// --- Without writes ---

Task<absl::StatusOr<Timestamp>> ReadWrite::CommitReads(MonotonicTime deadline) {
  // TX-NO-WRITES: the reads hold at every timestamp from their newest version to the present. One
  // that has passed already needs no commit wait. The leaders' promises usually reach the present,
  // so that no leader is asked.
  CO_ASSIGN_OR_RETURN(const Timestamp now, core_.NowLatest());
  // Reads under promises stay true at their own time, even if their rows have changed since.
  Timestamp floor = promised_.empty() ? core_.Passed() : Timestamp::Min();
  for (const auto& [group, known] : ledger_.groups()) {
    floor = std::max(floor, known.held_at);
  }
  const Timestamp commits_at = std::max({id_.begun, read_through_, std::min(floor, now)});
  const Timestamp held_through = std::max(now, commits_at);
  if (held_through > commit_by_) {
    co_return Refuse(Refusal::Kind::kAborted, "the transaction missed its commit deadline");
  }
  if (!promised_.empty()) CO_RETURN_IF_ERROR(co_await promised_.Extend(commits_at));
  core_.world().experiments().Probe("txn.wait.read_only_commit");
  if (commits_at > core_.Passed()) {
    CO_RETURN_IF_ERROR(co_await core_.WaitUntilAfter(commits_at, deadline));
  }
  Spend(TimelineStep::Kind::kCommitWait);
  if (ledger_.LastsThrough(held_through)) {
    core_.world().experiments().Probe("txn.commit_under_promises");
  } else {
    CO_RETURN_IF_ERROR(co_await ConfirmLocks(held_through, deadline));
  }
  co_return commits_at;
}

// --- With writes ---

Task<absl::StatusOr<Timestamp>> ReadWrite::CommitInOneGroup(const Plan* plan,
                                                            MonotonicTime deadline) {
  const auto& [group, writes] = *plan->begin();
  ledger_.At(group);
  proto::CommitRequest request;
  wire::Sign(AttemptIn(group), &request);
  wire::Encode(writes, request.mutable_writes());
  std::vector<Lock> locks = MissingLocks(group, writes);
  if (!unlocked_.empty()) {
    locks.insert(locks.end(), unlocked_.locks().begin(), unlocked_.locks().end());
    wire::Encode(unlocked_.locks(), request.mutable_watched());
    request.set_unchanged_since(unlocked_.since().nanoseconds());
  }
  wire::Encode(locks, request.mutable_locks());
  if (request.locks_size() > 0) {
    wire::Encode(TermsFor(group, /*first_try=*/false), request.mutable_terms());
    if (patient()) request.mutable_terms()->set_try_max(kCommitTryMax.count());
  }
  co_return co_await Decide(group, std::move(request), deadline);
}

Task<absl::StatusOr<Timestamp>> ReadWrite::CommitInGroups(const Plan* plan,
                                                          MonotonicTime deadline) {
  const GroupId coordinator = ChooseCoordinator(*plan);
  coordinator_ = coordinator;
  proto::CommitRequest commit;
  wire::Sign(AttemptIn(coordinator), &commit);
  wire::Encode(plan->at(coordinator), commit.mutable_writes());
  if (staged_.contains(coordinator)) *commit.mutable_staged() = StagedIn(coordinator);
  for (const auto& [group, writes] : *plan) {
    if (group == coordinator) continue;
    participants_.push_back(group);
    commit.add_writers(group.value());
  }
  runtime::TaskScope prepares(runtime::Executor::Current(), co_await runtime::CurrentCancelScope());
  for (const auto& [group, known] : ledger_.groups()) {
    if (group == coordinator || !known.ballot) continue;
    if (!plan->contains(group)) commit.add_readers(group.value());
    prepares.Spawn(SendPrepare(group, PrepareFor(group, *plan), deadline));
  }
  const absl::StatusOr<Timestamp> decided =
      co_await Decide(coordinator, std::move(commit), deadline);
  co_await prepares.Close();
  co_return decided;
}

Task<absl::Status> ReadWrite::LockWrites() {
  CO_RETURN_IF_ERROR(co_await Flush());
  Spend(TimelineStep::Kind::kSession);
  absl::StatusOr<Plan> plan = MakePlan();
  if (!plan.ok()) co_return Fail(plan.status());
  co_return co_await LockPlan(&*plan, core_.Deadline());
}

Task<absl::Status> ReadWrite::LockForCommit(Plan* plan, MonotonicTime deadline) {
  const MonotonicTime before = active_at_;
  CO_RETURN_IF_ERROR(co_await LockPlan(plan, deadline));
  if (!patient() || active_at_ == before ||
      core_.NowLatest().value_or(Timestamp::Min()) <= commit_by_) {
    co_return absl::OkStatus();
  }
  // A commit request would fail, and give up the locks that took so long to get.
  waited_past_deadline_ = true;
  co_return absl::AbortedError("the transaction missed its commit deadline");
}

Task<absl::Status> ReadWrite::LockPlan(Plan* plan, MonotonicTime deadline) {
  if (!unlocked_.empty()) {
    std::vector<Lock> locks;
    for (const auto& [group, writes] : *plan) {
      for (const Write& write : writes) locks.push_back(LockFor(write));
    }
    const absl::Status locked = co_await LockReadAhead(std::move(locks), deadline);
    // Keys may have moved meanwhile.
    absl::StatusOr<Plan> again = locked.ok() ? MakePlan() : locked;
    if (!again.ok()) co_return Fail(again.status());
    *plan = *std::move(again);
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
    absl::StatusOr<Plan> again = locked.ok() ? MakePlan() : locked;
    if (!again.ok()) co_return Fail(again.status());
    *plan = *std::move(again);
  }
}

GroupId ReadWrite::ChooseCoordinator(const Plan& plan) const {
  if (fixed_coordinator_) return *fixed_coordinator_;
  for (const auto& [group, writes] : plan) {
    if (core_.caller().LeaderOf(group) == core_.world().node()) return group;
  }
  return plan.begin()->first;
}

proto::PrepareRequest ReadWrite::PrepareFor(GroupId group, const Plan& plan) {
  proto::PrepareRequest request;
  wire::Sign(AttemptIn(group), &request);
  request.set_coordinator(coordinator_->value());
  const std::optional<runtime::NodeId> node = core_.caller().LeaderOf(*coordinator_);
  request.set_coordinator_node(node.value_or(runtime::NodeId()).value());
  // A participant beside the coordinator reports to it, and need not wake the gateway's loop.
  request.set_report_here(node == core_.world().node() && !core_.caller().LeadsHere(group));
  const auto writes = plan.find(group);
  if (writes != plan.end()) wire::Encode(writes->second, request.mutable_writes());
  if (staged_.contains(group)) *request.mutable_staged() = StagedIn(group);
  return request;
}

Task<void> ReadWrite::SendPrepare(GroupId group, proto::PrepareRequest request,
                                  MonotonicTime deadline) {
  const MonotonicTime sent = GatewayCore::Now();
  absl::StatusOr<proto::PrepareReply> begun =
      co_await core_.caller().Call(kPrepare, group, std::move(request), deadline);
  if (timeline_) {
    timeline_->AddBetween(TimelineStep::Kind::kParticipantPrepare, sent, GatewayCore::Now(), group);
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

Task<absl::StatusOr<Timestamp>> ReadWrite::Decide(GroupId coordinator, proto::CommitRequest request,
                                                  MonotonicTime deadline) {
  coordinator_ = coordinator;
  const bool held_locks = request.has_ballot();
  const Timestamp commit_by = std::min(commit_by_, promised_.through());  // TX-PROMISED-READS.
  if (commit_by != Timestamp::Max()) request.set_commit_by(commit_by.nanoseconds());
  request.set_timed(timeline_.has_value());
  for (const auto& [id, group] : followed_) wire::Encode(id, request.add_follows());
  core_.world().experiments().Probe("txn.wait.commit_reply");
  const absl::StatusOr<proto::CommitReply> reply = co_await core_.caller().Call(
      kCommit, coordinator, std::move(request), deadline, GroupCaller::Repeat::kOnce);
  SpendOnCommit(coordinator, reply.ok() ? reply->times() : proto::CommitTimes());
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
