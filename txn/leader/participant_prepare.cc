// Two-phase commit at a participant: preparing, voting and learning the outcome (TX-2PC).
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/experiments.h"
#include "txn/calls/call_parts.h"
#include "txn/features.h"
#include "txn/leader/local_reads.h"
#include "txn/leader/participant.h"
#include "txn/shard/errors.h"

namespace txn {

namespace proto = ::isochron::txn;

using paxos::Ballot;
using runtime::NodeId;
using runtime::Task;
using runtime::Timestamp;
using storage::GroupId;

namespace {

using runtime::Now;

// The pause between attempts to reach the coordinator.
constexpr runtime::Duration kReportPause = std::chrono::milliseconds(100);

// Builds a phase 1 report. The caller sets its timestamp.
proto::ReportRequest NewReport(const PrepareCall& call, GroupId participant,
                               Timestamp guarded_until) {
  proto::ReportRequest report;
  report.set_group(call.coordinator.value());
  wire::Encode(call.attempt.id, report.mutable_id());
  report.set_participant(participant.value());
  report.set_guarded_until(guarded_until.nanoseconds());
  return report;
}

}  // namespace

// --- Before a commit ---

absl::Status Participant::BeginCommit(const TransactionId& id, const std::vector<Write>& writes) {
  // A split may have revoked the locks since they were granted (SH-SPLIT).
  RETURN_IF_ERROR(CheckNotEnded(id));
  if (!open_.contains(id)) {
    return Refuse(Refusal::Kind::kAborted,
                  absl::StrCat("transaction ", ToText(id), " holds no locks in group ",
                               group_.value(), " any more"));
  }
  Open& open = open_.at(id);
  if (open.suspended || open.known_generation < open.moved_in) {
    return Refuse(Refusal::Kind::kAborted,
                  absl::StrCat("shard ", group_.value(), " was split during the commit"));
  }
  for (const Write& write : writes) {
    if (!checks_epoch_ || locks_.Holds(id, LockFor(write))) continue;
    // Gateways of earlier releases delete under an exclusive lock.
    if (locks_.Holds(id, {PointRange(write.key), LockMode::kExclusive})) {
      if (locks_.TryAcquire(id, open.age, {LockFor(write)})) continue;
      return Refuse(Refusal::Kind::kAborted, "another transaction refers to a deleted row");
    }
    RETURN_IF_ERROR(locks_.CheckNotWounded(id));
    return Refuse(Refusal::Kind::kInvalid, absl::StrCat(PrintKeys(PointRange(write.key)),
                                                        " cannot be written: it is not locked"));
  }
  // This fails if the transaction still waits for a lock, because preparing it could deadlock.
  const absl::Status marked = locks_.MarkPrepared(id);
  if (checks_epoch_) RETURN_IF_ERROR(marked);
  open.committing = true;
  return absl::OkStatus();
}

absl::StatusOr<Timestamp> Participant::BeginPrepare(const GroupPtr& group,
                                                    const txn::Prepare& prepare) {
  const TransactionId& id = prepare.id;
  const std::vector<Write>& writes = prepare.writes;
  for (const KeyRange& range : prepare.locks) {
    if (locks_.Holds(id, {range, LockMode::kExclusive})) continue;
    RETURN_IF_ERROR(locks_.CheckNotWounded(id));
    return Refuse(Refusal::Kind::kAborted,
                  absl::StrCat("the lock on ", PrintKeys(range), " was lost"));
  }
  Timestamp guarded_until = Timestamp::Max();
  if (HoldsBesides(id, writes)) {
    ASSIGN_OR_RETURN(guarded_until, Guard(group, context_.options.participant.guard_length));
  }
  // TX-FORWARD: the sender of a statement may have named a coordinator in which its guest could
  // lock nothing, such as a shard that a merge has emptied.
  if (writes.empty() && !prepare.participants.empty() && locks_.table().HeldBy(id).empty() &&
      !context_.world.experiments().Without("TX-FORWARD/merges")) {
    RETURN_IF_ERROR(locks_.CheckNotWounded(id));
    return Refuse(Refusal::Kind::kAborted,
                  absl::StrCat("transaction ", ToText(id), " holds no lock in group ",
                               group_.value(), ", which was to coordinate it"));
  }
  RETURN_IF_ERROR(BeginCommit(id, writes));
  Open& open = open_.at(id);
  // A coordinator is prepared until the outcome, even if it has no writes (TX-FORWARD).
  if (writes.empty() && prepare.parts == 0 && prepare.participants.empty())
    open.guarded_until = guarded_until;
  if (guarded_until != Timestamp::Max()) open.guard = guarded_until;
  return guarded_until;
}

bool Participant::HoldsBesides(const TransactionId& id, const std::vector<Write>& writes) const {
  const std::vector<HeldLock>& held = locks_.table().HeldBy(id);
  return std::any_of(held.begin(), held.end(), [&writes](const HeldLock& one) {
    const KeyRange& range = one.lock.range;
    const auto write = std::lower_bound(
        writes.begin(), writes.end(), range.start,
        [](const Write& written, const Key& start) { return written.key < start; });
    return write == writes.end() || range != PointRange(write->key);
  });
}

absl::StatusOr<Timestamp> Participant::Guard(const GroupPtr& group, Duration length) const {
  // This leader keeps the locks until the guard expires. Later leaders assign timestamps above it.
  ASSIGN_OR_RETURN(const Timestamp latest, context_.NowLatest());
  const Timestamp until = std::min(latest + length, group->saved_end() - runtime::Duration(1));
  RETURN_IF_ERROR(group->Guard(until));
  return until;
}

Timestamp Participant::Promise(const GroupPtr& group, const TransactionId& id, Duration length,
                               const paxos::Moment& moment) {
  Open& open = open_.at(id);
  // A wound takes locks away at once, so it would break a promise.
  if (length <= Duration(0) || Wounds() || open.asked_to_commit || open.suspended ||
      moment.monotonic < promises_from_ || !moment.time_safe) {
    return open.promised;
  }
  length = std::min(length, context_.options.participant.guard_length);
  const Timestamp until = std::min(moment.now.latest + length, group->saved_end() - Duration(1));
  if (group->Guard(until, moment).ok()) open.promised = std::max(open.promised, until);
  return open.promised;
}

absl::StatusOr<Timestamp> Participant::NextWrite(truetime::Interval* clock) const {
  ASSIGN_OR_RETURN(const Timestamp latest, context_.NowLatest(clock));
  return std::max(latest, read_through_ + runtime::Duration(1));
}

// --- Phase 1 ---

Task<absl::StatusOr<proto::PrepareReply>> Participant::Prepare(GroupPtr group, PrepareCall call) {
  const Attempt& attempt = call.attempt;
  if (!attempt.ballot) co_return Refuse(Refusal::Kind::kInvalid, "it holds no locks here");
  if (call.coordinator == GroupId() || call.coordinator == group_) {
    co_return Refuse(Refusal::Kind::kInvalid, "malformed prepare request");
  }
  txn::Prepare prepare{.id = attempt.id,
                       .age = attempt.age,
                       .coordinator = call.coordinator,
                       .writes = std::move(call.writes)};
  CO_RETURN_IF_ERROR(wire::Decode(call.staged, &prepare));
  CO_RETURN_IF_ERROR(EnterToCommit(group, attempt));
  if (open_.at(attempt.id).committing) {  // A duplicate request.
    ReportAgain(group, call);
    co_return proto::PrepareReply();
  }
  const ShardDescriptor& shard = MachineOf(group).descriptor();
  for (const Write& write : prepare.writes) {
    if (!shard.keys.Contains(write.key)) {
      co_return NotInShard(group_, PointRange(write.key), shard);
    }
  }
  CO_ASSIGN_OR_RETURN(prepare.valid_through, BeginPrepare(group, prepare));

  proto::ReportRequest report = NewReport(call, group_, prepare.valid_through);
  const auto awaited = call.report_here ? std::make_shared<Awaited>() : nullptr;
  // The prepare continues if the gateway disconnects, because it may already be in the log.
  scope_.Spawn(RunPrepare(std::move(group), *locks_.ballot(), std::move(prepare),
                          call.coordinator_node, std::move(report), awaited));
  proto::PrepareReply reply;
  if (awaited == nullptr) co_return reply;
  const absl::Status waited = co_await awaited->done.Wait();
  awaited->by_gateway = waited.ok();
  CO_RETURN_IF_ERROR(waited);
  *reply.mutable_report() = std::move(awaited->report);
  co_return reply;
}

void Participant::ReportAgain(const GroupPtr& group, const PrepareCall& call) {
  const TransactionId& id = call.attempt.id;
  const PreparedTransaction* const prepared = MachineOf(group).prepared().Find(id);
  Open& open = open_.at(id);
  // The prepare is still in progress, and will send the report itself.
  if (prepared == nullptr && !open.guarded_until) return;
  proto::ReportRequest report;
  if (prepared != nullptr) {
    // Report the logged values, because a later Vote must return the same ones.
    report = NewReport(call, group_, prepared->valid_through);
    report.set_timestamp(prepared->timestamp.nanoseconds());
  } else {
    // The read locks are still held, so the guard can be renewed. The child of a split knows only
    // the guard that its keys had then.
    const auto stays = [&](const HeldLock& one) { return CheckInShard(group, {one.lock}).ok(); };
    const absl::StatusOr<Timestamp> guarded_until =
        std::ranges::all_of(locks_.table().HeldBy(id), stays)
            ? Guard(group, context_.options.participant.guard_length)
            : open.guard;
    if (!guarded_until.ok()) return;
    open.guard = std::max(open.guard, *guarded_until);
    open.guarded_until = open.guard;
    report = NewReport(call, group_, *guarded_until);
    report.set_timestamp(
        NotAhead(group, context_.truetime.Now().latest, group->last_timestamp()).nanoseconds());
  }
  scope_.Spawn(Report(group, call.coordinator_node, std::move(report),
                      /*prepared=*/prepared != nullptr));
}

Task<void> Participant::RunPrepare(GroupPtr group, Ballot ballot, txn::Prepare prepare,
                                   NodeId coordinator_node, proto::ReportRequest report,
                                   std::shared_ptr<Awaited> awaited) {
  const TransactionId id = prepare.id;
  const bool only_read = prepare.writes.empty() && prepare.parts == 0;
  absl::StatusOr<Timestamp> timestamp =
      NotAhead(group, context_.truetime.Now().latest, group->last_timestamp());
  if (!only_read) {
    truetime::Interval clock;
    timestamp = co_await LogPrepare(group, ballot, std::move(prepare), Timestamp::Min(), &clock);
    report.set_earliest(clock.earliest.nanoseconds());
    report.set_latest(clock.latest.nanoseconds());
  }
  if (timestamp.ok()) {
    report.set_timestamp(timestamp->nanoseconds());
    report.set_contended(!only_read && IsAwaited(id));
  } else {
    const Refusal refusal = Translate(timestamp.status());
    report.set_refused(refusal.why);
    // If the prepare may have been logged, keep the locks until its result is known.
    if (locks_.ballot() == ballot && refusal.kind != Refusal::Kind::kUnknown) {
      GiveUp(id, refusal.why);
      group->GuardEnded();
    }
  }
  if (awaited != nullptr && awaited->by_gateway) {
    awaited->report = std::move(report);
    awaited->done.Set();
    co_return;
  }
  co_await Report(std::move(group), coordinator_node, std::move(report),
                  timestamp.ok() && !only_read);
}

Task<absl::StatusOr<Timestamp>> Participant::LogPrepare(GroupPtr group, Ballot ballot,
                                                        txn::Prepare prepare, Timestamp at_least,
                                                        truetime::Interval* clock,
                                                        paxos::ProposalTimes* times) {
  CO_RETURN_IF_ERROR(context_.CheckSpaceFor(*group, prepare.writes));
  // The proposal would wait for the hand-over, and the hand-over for this transaction's guard.
  if (prepare.valid_through != Timestamp::Max()) CO_RETURN_IF_ERROR(CheckStays(group));
  CO_ASSIGN_OR_RETURN(const Timestamp latest, NextWrite(clock));
  prepare.follows = proposed_.PreparedIn(prepare.writes, prepare.locks);
  // The id of a first attempt implies its age, which would be a fifth of a small entry.
  if (prepare.age == Age::Of(prepare.id) &&
      context_.world.level().Allows(runtime::feature::kImpliedAge)) {
    prepare.age = {};
  }
  context_.world.experiments().Probe("txn.wait.prepare_entry");
  outcomes_.FlushWithNextEntry();
  CO_ASSIGN_OR_RETURN(
      const paxos::Proposed proposed,
      co_await group->Propose(EncodeCommand(std::move(prepare)), std::max(at_least, latest),
                              paxos::Until::kApplied, Epoch(ballot), times));
  CO_ASSIGN_OR_RETURN(const CommandResult result, ResultOf(group, proposed.slot));
  switch (result.kind) {
    case CommandResult::Kind::kPrepared:
      co_return result.timestamp;
    case CommandResult::Kind::kWrongRange:
      co_return NotInShard(group_, result.descriptor.keys.span(), result.descriptor);
    case CommandResult::Kind::kTooOld:
      co_return Refuse(Refusal::Kind::kTooOld, "the transaction began too long ago to commit");
    default:
      co_return Refuse(Refusal::Kind::kAborted, result.why);
  }
}

Task<void> Participant::Report(GroupPtr group, NodeId coordinator_node, proto::ReportRequest report,
                               bool prepared) {
  const MonotonicTime end = Now() + context_.options.coordinator.reports_max;
  const TransactionId id = wire::Decode(report.id());
  while (Now() < end) {
    absl::StatusOr<proto::ReportReply> reply =
        co_await CallNode(&context_.world.network(), kReport, coordinator_node, report,
                          context_.options.calls.attempt_max);
    // The coordinator's leader may have handed the transaction over (TX-BEQUEST).
    if (RefusalOf(reply.status())) {
      reply = co_await context_.caller.Call(kReport, GroupId(report.group()), report, end);
    }
    // A read-only participant logs neither a prepare nor an outcome.
    if (reply.ok() && reply->has_outcome() && prepared) {
      (co_await Resolve(&context_, group, id, wire::Decode(reply->outcome()))).IgnoreError();
    }
    // After a refusal, Inquire() asks for the outcome.
    if (reply.ok() || RefusalOf(reply.status())) co_return;
    if (!(co_await runtime::SleepFor(kReportPause)).ok()) co_return;
  }
}

Task<absl::StatusOr<proto::VoteReply>> Participant::Vote(GroupPtr group,
                                                         proto::VoteRequest request) {
  const TransactionId id = wire::Decode(request.id());
  proto::VoteReply reply;
  if (MachineOf(group).prepared().Find(id) == nullptr) {
    // The log order decides the race between this abort and a prepare still in flight.
    Abort abort{.id = id, .why = "a participant had not prepared it when it was asked"};
    CO_ASSIGN_OR_RETURN(const paxos::Proposed proposed,
                        co_await group->Propose(EncodeCommand(std::move(abort)), Timestamp::Min()));
    CO_ASSIGN_OR_RETURN(const CommandResult result, ResultOf(group, proposed.slot));
    if (result.kind == CommandResult::Kind::kTooOld) {
      co_return Refuse(Refusal::Kind::kTooOld, "the transaction began too long ago to commit");
    }
    if (result.kind == CommandResult::Kind::kAborted) {
      reply.set_refused(result.why);
      co_return reply;
    }
    // TX-EARLY-RELEASE: no vote is above the commit timestamp, so this gives the same outcome.
    if (result.kind == CommandResult::Kind::kCommitted) {
      context_.world.experiments().Probe("txn.vote_after_commit");
      reply.set_timestamp(result.timestamp.nanoseconds());
      reply.set_valid_through(Timestamp::Max().nanoseconds());
      co_return reply;
    }
  }
  const PreparedTransaction* const prepared = MachineOf(group).prepared().Find(id);
  // The transaction was resolved after the abort was applied. The caller asks again.
  if (prepared == nullptr) co_return Refuse(Refusal::Kind::kNotNow, "it has ended here");
  reply.set_timestamp(prepared->timestamp.nanoseconds());
  reply.set_valid_through(prepared->valid_through.nanoseconds());
  co_return reply;
}

// --- The outcome ---

Task<void> Participant::Inquire(GroupPtr group, TransactionId id, GroupId coordinator) {
  proto::ReportRequest request;
  wire::Encode(id, request.mutable_id());
  request.set_participant(group_.value());
  request.set_in_doubt(true);
  const runtime::Duration pause = context_.options.participant.inquire_after;
  const absl::StatusOr<proto::ReportReply> reply =
      co_await context_.caller.Call(kReport, coordinator, std::move(request), Now() + 2 * pause);
  std::optional<Outcome> outcome;
  if (reply.ok() && reply->has_outcome()) outcome = wire::Decode(reply->outcome());
  const std::optional<Refusal> refusal = RefusalOf(reply.status());
  // A commit is kept until all participants have it. So a forgotten transaction has aborted if it
  // is still prepared once this replica has applied all that its group has acknowledged.
  const bool forgotten = refusal && refusal->kind == Refusal::Kind::kTooOld;
  if (forgotten && (co_await group->ReadBarrier()).ok()) outcome = Outcome::Aborted(refusal->why);
  if (outcome) {
    (co_await Resolve(&context_, group, id, *std::move(outcome))).IgnoreError();
  }
  const auto doubt = doubts_.find(id);
  if (doubt != doubts_.end()) doubt->second = {.ask_at = Now() + pause};
}

Task<absl::Status> Participant::Resolve(const ShardContext* context, GroupPtr group,
                                        TransactionId id, Outcome outcome) {
  CO_ASSIGN_OR_RETURN(const std::optional<Outcome> known, OutcomeAt(group, id));
  if (known) co_return absl::OkStatus();
  // The next transaction to lock these keys must commit above this one.
  CO_ASSIGN_OR_RETURN(Timestamp at_least, context->NowLatest());
  if (outcome.committed) at_least = std::max(at_least, *outcome.committed);
  txn::Resolve resolve{.id = id, .outcome = std::move(outcome)};
  co_return (co_await group->Propose(EncodeCommand(std::move(resolve)), at_least)).status();
}

}  // namespace txn
