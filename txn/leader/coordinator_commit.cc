// The coordinator's commit paths: one log entry if one group was written, otherwise two-phase
// commit (TX-2PC).
#include <algorithm>
#include <memory>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/format.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/when.h"
#include "runtime/world/experiments.h"
#include "txn/calls/calls.h"
#include "txn/leader/commitment.h"
#include "txn/leader/coordinator.h"
#include "txn/shard/errors.h"
#include "txn/shard/wire.h"

namespace txn {

using runtime::Task;
using runtime::Timestamp;
using storage::GroupId;

namespace {

using runtime::Now;

constexpr runtime::Duration kNearDeadline = std::chrono::milliseconds(50);  // Only for a probe.

Outcome OutcomeOf(const CommandResult& result) {
  return result.kind == CommandResult::Kind::kCommitted ? Outcome::Committed(result.timestamp)
                                                        : Outcome::Aborted(result.why);
}

bool IsCertain(const absl::Status& refused) {
  return Translate(refused).kind != Refusal::Kind::kUnknown;
}

// NET-DISTANCE: a report needs a trip to the participant, its replication, and a trip back.
runtime::Duration ReportsMax(const ShardContext& context) {
  return context.options.coordinator.reports_max + 3 * context.world.network().round_trip();
}

}  // namespace

Task<void> Coordinator::RunCommit(GroupPtr group, CommitmentPtr commit) {
  if (commit->writers.empty() && commit->staged.parts() == 0) {
    absl::StatusOr<Timestamp> committed = co_await CommitHere(group, commit);
    if (!committed.ok()) committed = GiveUp(*commit, committed.status());
    commit->Answer(std::move(committed));
  } else {
    co_await CommitOverGroups(group, commit);
  }

  Remove(*commit);
}

void Coordinator::Remove(const Commitment& commit) {
  const auto found = commits_.find(commit.attempt.id);
  if (found != commits_.end() && found->second.get() == &commit) commits_.erase(found);
}

absl::Status Coordinator::GiveUp(const Commitment& commit, const absl::Status& why) {
  const Refusal refusal = Translate(why);
  if (refusal.still_waits) {
    participant_.WithdrawCommit(commit.attempt.id);
  } else if (IsCertain(why) && participant_.ballot() == commit.ballot) {
    participant_.GiveUp(commit.attempt.id, refusal.why);
  }
  return ToStatus(refusal);
}

absl::Status Coordinator::CheckLeads(const Commitment& commit) const {
  if (participant_.ballot() == commit.ballot) return absl::OkStatus();
  return Refuse(Refusal::Kind::kAborted,
                absl::StrCat("group ", group_.value(), " changed its leader"));
}

Task<absl::Status> Coordinator::AwaitReports(CommitmentPtr commit, std::vector<GroupId> groups) {
  const MonotonicTime end = Now() + ReportsMax(context_);
  while (!commit->refused && !commit->HaveReported(groups) && Now() < end) {
    CO_RETURN_IF_ERROR(co_await commit->changed.Wait(end));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> Coordinator::AwaitGuards(CommitmentPtr commit) {
  if (!commit->readers.empty()) {
    context_.world.experiments().Probe("txn.wait.guards");
    CO_RETURN_IF_ERROR(co_await AwaitReports(commit, commit->readers));
  }
  if (commit->refused) co_return Refuse(Refusal::Kind::kAborted, *commit->refused);
  if (commit->HaveReported(commit->readers)) co_return absl::OkStatus();
  co_return Refuse(Refusal::Kind::kAborted,
                   absl::StrCat("a group that the transaction read from did not answer within ",
                                runtime::FormatDuration(ReportsMax(context_))));
}

absl::StatusOr<Coordinator::Limits> Coordinator::LimitsOf(const Commitment& commit) const {
  truetime::Interval clock;
  // TX-COMMIT-TS: the timestamp is taken after the request arrived, and is above all versions read.
  ASSIGN_OR_RETURN(const Timestamp latest, participant_.NextWrite(&clock));
  Limits limits{.at_least = latest, .valid_through = commit.commit_by, .clock = clock};
  for (const GroupId reader : commit.readers) {
    const Commitment::Report& report = commit.reports.at(reader);
    limits.at_least = std::max(limits.at_least, report.timestamp);
    limits.valid_through = std::min(limits.valid_through, report.guarded_until);
  }
  if (limits.at_least + kNearDeadline > commit.commit_by) {
    const bool past = limits.at_least > commit.commit_by;
    context_.world.experiments().Probe(past ? "txn.commit_past_deadline"
                                            : "txn.commit_near_deadline");
  }
  // TX-READ-GUARD. The replicas check again, because the entry may get a later timestamp.
  if (limits.at_least <= limits.valid_through) return limits;
  return Refuse(Refusal::Kind::kAborted,
                limits.at_least > commit.commit_by
                    ? "the transaction missed its commit deadline"
                    : "the transaction's read locks expired before it could commit");
}

// --- One group ---

Task<absl::StatusOr<Timestamp>> Coordinator::CommitHere(GroupPtr group, CommitmentPtr commit) {
  CO_RETURN_IF_ERROR(context_.CheckSpaceFor(*group, commit->writes));
  const MonotonicTime begin = Now();
  if (!commit->locks.empty()) {
    CO_RETURN_IF_ERROR((co_await participant_.TakeLocks(group, commit->ballot, commit->attempt,
                                                        std::move(commit->locks), commit->wait_max))
                           .status());
  }
  if (!commit->watched.empty()) {
    CO_RETURN_IF_ERROR(co_await participant_.AwaitProposed(group, commit->attempt.id,
                                                           Sees::kApplied, commit->wait_max));
  }
  const MonotonicTime locked = Now();
  CO_RETURN_IF_ERROR(CheckLeads(*commit));
  CO_RETURN_IF_ERROR(participant_.BeginCommit(commit->attempt.id, commit->writes));
  const uint64_t generation = MachineOf(group).descriptor().generation;
  if (!commit->watched.empty()) {
    CO_ASSIGN_OR_RETURN(const std::optional<Key> changed,
                        co_await participant_.FindChange(group, std::move(commit->watched),
                                                         commit->unchanged_since));
    if (changed) co_return ChangedAfterRead(*changed);
    CO_RETURN_IF_ERROR(CheckLeads(*commit));
  }
  CO_RETURN_IF_ERROR(co_await AwaitGuards(commit));
  commit->times.set_locks((locked - begin).count());
  commit->times.set_guards((Now() - locked).count());
  CO_ASSIGN_OR_RETURN(const Limits limits, LimitsOf(*commit));
  const absl::StatusOr<Timestamp> committed =
      co_await LogCommit(group, commit, limits.at_least,
                         {.id = commit->attempt.id,
                          .writes = std::move(commit->writes),
                          .valid_through = limits.valid_through,
                          .generation = generation,
                          .follows = std::move(commit->follows)});
  if (committed.ok() && commit->timed) {
    commit->reports[group_] = {
        .timestamp = *committed, .guarded_until = limits.valid_through, .clock = limits.clock};
    NoteTimes(*committed, commit->proposal.chosen, commit.get());
  }
  co_return committed;
}

Task<absl::StatusOr<Timestamp>> Coordinator::LogCommit(GroupPtr group, CommitmentPtr commit,
                                                       Timestamp at_least, txn::Commit command) {
  commit->decided = true;
  context_.world.experiments().Probe("txn.wait.commit_entry");
  participant_.outcomes().FlushWithNextEntry();
  for (const TransactionId& id : participant_.proposed().PreparedIn(command.writes, {})) {
    command.follows.push_back(id);
  }
  const auto entry = std::make_shared<const ShardCommand>(std::move(command));
  const auto has_failed = [this, &group](const TransactionId& id) {
    if (participant_.proposed().Has(id)) return false;
    const std::optional<Outcome> outcome = OutcomeAt(group, id).value_or(std::nullopt);
    return !outcome || !outcome->committed;
  };
  const auto assigned = [this, &commit, &entry, &has_failed](paxos::Proposed slot) {
    const auto& one = std::get<txn::Commit>(*entry);
    participant_.CommitProposed({.id = one.id,
                                 .timestamp = slot.timestamp,
                                 .writes = {entry, &one.writes},
                                 .suspect = std::ranges::any_of(one.follows, has_failed),
                                 .forwarded = commit->forwarded});
  };
  const absl::StatusOr<paxos::Proposed> proposed = co_await group->Propose(
      EncodeCommand(*entry), at_least, paxos::Until::kApplied, participant_.Epoch(commit->ballot),
      commit->timed ? &commit->proposal : nullptr, assigned);
  if (!proposed.ok()) {
    const Refusal refusal = Translate(proposed.status());
    if (refusal.kind != Refusal::Kind::kNotLeader) co_return ToStatus(refusal);
    // Another entry took the proposal's slot, so the transaction can never commit.
    co_return Refuse(
        Refusal::Kind::kAborted,
        absl::StrCat("group ", group_.value(), " changed its leader during the commit"));
  }
  CO_ASSIGN_OR_RETURN(const CommandResult result, ResultOf(group, proposed->slot));
  switch (result.kind) {
    case CommandResult::Kind::kCommitted:
      context_.truetime.Stamped(result.timestamp);
      co_return result.timestamp;
    case CommandResult::Kind::kTooOld:
      co_return Refuse(Refusal::Kind::kTooOld, "the transaction began too long ago to commit");
    case CommandResult::Kind::kWrongRange:
      co_return Refuse(Refusal::Kind::kAborted, absl::StrCat("group ", group_.value(),
                                                             " does not have all of these keys any "
                                                             "more: the shard was split"));
    default:
      co_return Refuse(Refusal::Kind::kAborted, result.why);
  }
}

// --- Several groups ---

Task<void> Coordinator::CommitOverGroups(GroupPtr group, CommitmentPtr commit) {
  const TransactionId id = commit->attempt.id;
  const absl::Status prepared = co_await PrepareHere(group, commit);
  if (!prepared.ok()) {
    // Notify prepared participants of a certain abort. Otherwise they will ask for the outcome.
    if (IsCertain(prepared)) {
      const Outcome aborted = Outcome::Aborted(Translate(prepared).why);
      participant_.SettleGuard(group, id, aborted);
      co_await TellOfAbort(group, id, aborted.why, commit->writers);
    }
    co_return commit->Answer(GiveUp(*commit, prepared));
  }
  context_.world.experiments().Probe("txn.wait.reports");
  absl::Status known = co_await AwaitReports(commit, commit->writers);
  if (known.ok()) known = co_await AskForVotes(commit);
  const Outcome outcome =
      known.ok() ? commit->Result(group_) : Outcome::Aborted(std::string(known.message()));
  if (outcome.committed) {
    // The logged prepares already determine the commit, so acknowledge before logging the outcome.
    commit->decided = true;
    participant_.SettleGuard(group, id, outcome);
    for (const auto& [writer, report] : commit->reports) {
      if (report.contended) scope_.Spawn(TellEarly(writer, id, outcome));
    }
    if (participant_.IsAwaited(id)) participant_.outcomes().Hurry();
    // The next holder of the locks is woken first, because all other waiters stand behind it.
    Task<absl::Status> logged = participant_.outcomes().Write(group, commit->ballot, {id, outcome});
    scope_.Spawn(Acknowledge(commit, *outcome.committed));
    // If the write fails, the next leader computes the same outcome.
    co_return (co_await std::move(logged)).IgnoreError();
  }
  const absl::StatusOr<Outcome> logged = co_await LogDecision(group, commit->ballot, {id, outcome});
  // The abort is certain only once logged: the next leader might find all groups prepared.
  commit->Answer(logged.ok() ? Refuse(Refusal::Kind::kAborted, logged->why)
                             : Refuse(Refusal::Kind::kUnknown, logged.status().message()));
}

Task<absl::Status> Coordinator::PrepareHere(GroupPtr group, CommitmentPtr commit) {
  CO_RETURN_IF_ERROR(CheckLeads(*commit));
  const MonotonicTime begin = Now();
  txn::Prepare prepare{.id = commit->attempt.id,
                       .age = commit->attempt.age,
                       .coordinator = group_,
                       .writes = std::move(commit->writes),
                       .participants = commit->writers};
  CO_RETURN_IF_ERROR(wire::Decode(commit->staged, &prepare));
  CO_ASSIGN_OR_RETURN(const Timestamp guarded_until, participant_.BeginPrepare(group, prepare));
  CO_RETURN_IF_ERROR(co_await AwaitGuards(commit));
  commit->times.set_guards((Now() - begin).count());
  CO_ASSIGN_OR_RETURN(const Limits limits, LimitsOf(*commit));
  const Timestamp valid_through = std::min(limits.valid_through, guarded_until);
  prepare.valid_through = valid_through;
  truetime::Interval clock;
  const absl::StatusOr<Timestamp> timestamp =
      co_await participant_.LogPrepare(group, commit->ballot, std::move(prepare), limits.at_least,
                                       &clock, commit->timed ? &commit->proposal : nullptr);
  if (!timestamp.ok()) {
    const Refusal refusal = Translate(timestamp.status());
    if (refusal.kind == Refusal::Kind::kUnknown) co_return timestamp.status();
    co_return Refuse(Refusal::Kind::kAborted, refusal.why);
  }
  commit->reports[group_] = {
      .timestamp = *timestamp, .guarded_until = valid_through, .clock = clock};
  co_return absl::OkStatus();
}

Task<void> Coordinator::TellEarly(GroupId participant, TransactionId id, Outcome outcome) const {
  proto::ResolveRequest request;
  request.set_early(true);
  proto::ResolveRequest::One& one = *request.add_outcomes();
  wire::Encode(id, one.mutable_id());
  wire::Encode(outcome, one.mutable_outcome());
  context_.world.experiments().Probe("txn.outcome_told_early");
  (co_await context_.caller.Call(kResolve, participant, std::move(request),
                                 Now() + context_.options.calls.attempt_max))
      .IgnoreError();
}

Task<void> Coordinator::Acknowledge(CommitmentPtr commit, Timestamp committed) {
  const MonotonicTime decided = Now();
  context_.truetime.Stamped(committed);
  if (commit_waits_) {
    context_.world.experiments().Probe("txn.wait.commit_wait");
    const absl::Status passed = co_await context_.truetime.WaitUntilAfter(committed);
    if (!passed.ok()) {
      co_return commit->Answer(Refuse(Refusal::Kind::kUnknown, passed.message()));
    }
  }
  NoteTimes(committed, decided, commit.get());
  commit->Answer(committed);
}

Task<absl::StatusOr<Outcome>> Coordinator::LogDecision(GroupPtr group, paxos::Ballot ballot,
                                                       txn::Decide decide) {
  const Timestamp at_least = decide.outcome.committed.value_or(Timestamp::Min());
  CO_ASSIGN_OR_RETURN(const paxos::Proposed proposed,
                      co_await group->Propose(EncodeCommand(std::move(decide)), at_least,
                                              paxos::Until::kApplied, ballot));
  CO_ASSIGN_OR_RETURN(const CommandResult result, ResultOf(group, proposed.slot));
  co_return OutcomeOf(result);
}

// --- Commits inherited from an earlier leader ---
//
// A new leader that finds its group's Prepare without an outcome cannot simply abort: the commit
// may already have been acknowledged to the client. The leader recomputes the outcome from the
// participants' votes.
//
// Example: a transaction writes in groups 1 (the coordinator), 2 and 3.
//
//   group   prepare timestamp   valid_through
//     1           100               1100
//     2           107               no limit
//     3           104               1050
//
// The old leader computed max(100, 107, 104) = 107, which is within min(1100, 1050) = 1050. It
// acknowledged a commit at 107 and crashed before logging the Decide. The new leader reads 100 and
// 1100 from its own Prepare and asks groups 2 and 3, which answer from their logged Prepares. The
// numbers are the same, so it logs a commit at 107.
//
// - If group 3 has not prepared, it logs an Abort, which blocks a late Prepare, and votes no. The
//   old leader cannot have had its report, so aborting is safe.
// - If group 2 prepared at 1060 instead, both leaders find 1060 > 1050 and abort.
// - If group 3 is unreachable, the transaction stays prepared and RunPeriodicWork() retries.

Task<void> Coordinator::ResolveInherited(GroupPtr group, CommitmentPtr commit) {
  const absl::Status known = co_await AskForVotes(commit);
  absl::StatusOr<Outcome> outcome = absl::UnknownError(known.message());
  if (known.ok()) {
    outcome =
        co_await LogDecision(group, commit->ballot, {commit->attempt.id, commit->Result(group_)});
  }
  if (!outcome.ok()) {
    commit->Answer(Refuse(Refusal::Kind::kUnknown, outcome.status().message()));
  } else if (outcome->committed) {
    commit->Answer(*outcome->committed);
  } else {
    commit->Answer(Refuse(Refusal::Kind::kAborted, outcome->why));
  }
  Remove(*commit);
}

Task<absl::Status> Coordinator::AskForVotes(CommitmentPtr commit) {
  if (commit->HaveReported(commit->writers)) co_return absl::OkStatus();
  std::vector<Task<absl::Status>> votes;
  for (const GroupId writer : commit->writers) {
    if (commit->refused || commit->reports.contains(writer)) continue;
    votes.push_back(AskForVote(commit, writer));
  }
  absl::Status known;
  for (const absl::Status& vote : co_await runtime::WhenAll(std::move(votes))) known.Update(vote);
  co_return commit->refused ? absl::OkStatus() : known;
}

Task<absl::Status> Coordinator::AskForVote(CommitmentPtr commit, GroupId participant) {
  proto::VoteRequest request;
  wire::Encode(commit->attempt.id, request.mutable_id());
  context_.world.experiments().Probe("txn.wait.vote");
  const absl::StatusOr<proto::VoteReply> vote = co_await context_.caller.Call(
      kVote, participant, std::move(request), Now() + 2 * context_.options.calls.attempt_max);
  const std::optional<Refusal> refusal = RefusalOf(vote.status());
  if (refusal && refusal->kind == Refusal::Kind::kTooOld) {
    // A prepared participant never forgets an undecided transaction. This participant is therefore
    // not prepared, and never will be.
    commit->refused = refusal->why;
    co_return absl::OkStatus();
  }
  CO_RETURN_IF_ERROR(vote.status());
  if (vote->refused().empty()) {
    commit->reports[participant] = {Timestamp(vote->timestamp()), Timestamp(vote->valid_through())};
  } else {
    commit->refused = vote->refused();
  }
  co_return absl::OkStatus();
}

// --- Aborts ---

Task<absl::StatusOr<Outcome>> Coordinator::LogAbort(GroupPtr group, TransactionId id,
                                                    std::string why,
                                                    std::vector<GroupId> participants) {
  Abort abort{.id = id, .why = std::move(why), .participants = std::move(participants)};
  CO_ASSIGN_OR_RETURN(const paxos::Proposed proposed,
                      co_await group->Propose(EncodeCommand(std::move(abort)), Timestamp::Min()));
  CO_ASSIGN_OR_RETURN(const CommandResult result, ResultOf(group, proposed.slot));
  switch (result.kind) {
    case CommandResult::Kind::kTooOld:
      context_.world.experiments().Probe("txn.outcome_forgotten");
      co_return Refuse(Refusal::Kind::kTooOld,
                       "it began so long ago that its outcome is not known any more");
    case CommandResult::Kind::kPrepared:
      co_return Refuse(Refusal::Kind::kNotNow, absl::StrCat("group ", group_.value(),
                                                            " has prepared it and does not know "
                                                            "yet how it ends"));
    default:
      co_return OutcomeOf(result);
  }
}

Task<void> Coordinator::TellOfAbort(GroupPtr group, TransactionId id, std::string why,
                                    std::vector<GroupId> participants) {
  const absl::StatusOr<Outcome> logged = co_await LogAbort(std::move(group), id, why, participants);
  if (!logged.ok() && !participants.empty()) {
    scope_.Spawn(HaveConcluded(id, std::move(why), std::move(participants)));
  }
}

Task<void> Coordinator::HaveConcluded(TransactionId id, std::string why,
                                      std::vector<GroupId> participants) {
  proto::ConcludeRequest request;
  wire::Encode(id, request.mutable_id());
  request.set_give_up(std::move(why));
  for (const GroupId participant : participants) request.add_participants(participant.value());
  // If this call fails, the participants will ask for the outcome themselves.
  (co_await context_.caller.Call(kConclude, group_, std::move(request),
                                 Now() + 2 * context_.options.calls.attempt_max))
      .status()
      .IgnoreError();
}

// --- Timing ---

void Coordinator::NoteTimes(Timestamp committed, MonotonicTime decided, Commitment* commit) const {
  const paxos::ProposalTimes& seen = commit->proposal;
  const MonotonicTime now = Now();
  if (!commit->timed || seen.chosen == MonotonicTime::Min()) return;
  // Work back from the current clock reading to the moment when the commit timestamp passed.
  const MonotonicTime passed = now - (context_.truetime.Now().earliest - committed);
  const MonotonicTime shown = std::clamp(passed, decided, now);
  commit->times.set_replication((seen.chosen - seen.assigned).count());
  commit->times.set_prepares((decided - seen.chosen).count());
  commit->times.set_commit_wait((shown - decided).count());
  commit->times.set_apply((now - shown).count());
  commit->times.set_whole_commit_wait((passed - seen.assigned).count());
  if (seen.saved != MonotonicTime::Min()) {
    commit->times.set_save((seen.saved - seen.assigned).count());
  }
  for (const auto& [group, report] : commit->reports) {
    if (std::ranges::count(commit->readers, group) > 0) continue;
    proto::Stamp& stamp = *commit->times.add_stamps();
    stamp.set_group(group.value());
    stamp.set_timestamp(report.timestamp.nanoseconds());
    stamp.set_earliest(report.clock.earliest.nanoseconds());
    stamp.set_latest(report.clock.latest.nanoseconds());
  }
}

}  // namespace txn
