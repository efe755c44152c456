#include "txn/leader/coordinator.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/executor.h"
#include "runtime/world/experiments.h"
#include "txn/calls/call_parts.h"
#include "txn/leader/commitment.h"

namespace txn {

namespace proto = ::isochron::txn;

using runtime::Duration;
using runtime::Task;
using runtime::Timestamp;
using storage::GroupId;

Coordinator::Coordinator(const ShardContext* context, GroupId group, Participant* participant,
                         runtime::TaskScope* scope)
    : context_(*context),
      group_(group),
      participant_(*participant),
      scope_(*scope),
      commit_waits_(!context->world.experiments().Without("TX-COMMIT-WAIT")),
      sender_(context, scope) {}
Coordinator::~Coordinator() = default;

// --- Leadership ---

void Coordinator::Begin(ShardMachine* machine) {
  End();
  for (const auto& [id, participants] : machine->waiting()) {
    const absl::StatusOr<std::optional<Outcome>> outcome = machine->OutcomeOf(id);
    // An unreadable outcome is skipped: a participant in doubt will ask for it.
    if (outcome.ok() && *outcome) sender_.Add(id, **outcome, participants);
  }
}

void Coordinator::End() {
  sender_.End();
  for (const auto& [id, commit] : std::exchange(commits_, {})) {
    commit->refused = absl::StrCat("group ", group_.value(), " changed its leader");
    commit->changed.Raise();
  }
}

void Coordinator::HasEnded(const Ended& ended, const ShardMachine& machine) {
  const auto waiting = machine.waiting().find(ended.id);
  if (waiting != machine.waiting().end()) sender_.Add(ended.id, ended.outcome, waiting->second);
  const auto commit = commits_.find(ended.id);
  if (commit != commits_.end() && !commit->second->asked) commit->second->changed.Raise();
}

void Coordinator::RunPeriodicWork(const GroupPtr& group) {
  if (!participant_.ballot()) return;
  // Drop reports for transactions that ended here without a commit request.
  std::erase_if(commits_, [this](const auto& one) {
    return !one.second->asked && !participant_.IsOpen(one.first);
  });
  for (const auto& [id, prepared] : MachineOf(group).prepared().entries()) {
    if (prepared->coordinator == group_) UnderWay(group, id);
  }
  if (std::vector<TransactionId> delivered = sender_.TakeDelivered(); !delivered.empty()) {
    scope_.Spawn(ProposeForget(group, std::move(delivered)));
  }
  const std::optional<Trim> trim = MachineOf(group).TrimDue();
  if (trim && !std::exchange(trimming_, true)) scope_.Spawn(ProposeTrim(group, *trim));
  if (MachineOf(group).CloseDue() && !std::exchange(closing_, true)) {
    scope_.Spawn(ProposeClose(group));
  }
}

Task<void> Coordinator::ProposeForget(GroupPtr group, std::vector<TransactionId> ids) {
  // The entry must fit into the Paxos window. The other ids wait for the next round.
  constexpr size_t kWindowBytesPerId = 64;
  const size_t ids_max = group->home().options().replica.open_bytes_max / kWindowBytesPerId;
  if (ids.size() > ids_max) {
    sender_.GiveBack({ids.begin() + static_cast<ptrdiff_t>(ids_max), ids.end()});
    ids.resize(ids_max);
  }
  std::sort(ids.begin(), ids.end());
  const absl::Status done =
      (co_await group->Propose(EncodeCommand(Forget{ids}), Timestamp::Min())).status();
  // Retry later if this replica still leads. Otherwise the next leader resends the outcomes.
  if (!done.ok() && participant_.ballot()) sender_.GiveBack(std::move(ids));
}

Task<void> Coordinator::ProposeTrim(GroupPtr group, Trim trim) {
  (co_await group->Propose(EncodeCommand(trim), Timestamp::Min())).IgnoreError();
  trimming_ = false;
}

Task<void> Coordinator::ProposeClose(GroupPtr group) {
  (co_await group->Propose(EncodeCommand(Close()), Timestamp::Min())).status().IgnoreError();
  closing_ = false;
}

// --- A commit ---

Task<absl::StatusOr<proto::CommitReply>> Coordinator::Commit(GroupPtr group, CommitCall call) {
  const TransactionId id = call.attempt.id;
  CO_ASSIGN_OR_RETURN(const std::optional<Outcome> known, OutcomeAt(group, id));
  proto::CommitReply reply;
  if (known && known->committed) {
    reply.set_timestamp(known->committed->nanoseconds());
    co_return reply;
  }
  if (known) co_return Refuse(Refusal::Kind::kAborted, known->why);
  CommitmentPtr commit = UnderWay(group, id);
  if (commit == nullptr && MachineOf(group).TooOld(id)) {
    co_return Refuse(Refusal::Kind::kTooOld, "the transaction began too long ago to commit");
  }
  if (commit == nullptr) {
    absl::StatusOr<CommitmentPtr> begun = BeginCommit(group, &call);
    const bool final =
        absl::IsAborted(begun.status()) || absl::IsResourceExhausted(begun.status()) ||
        (!begun.ok() && Translate(begun.status()).kind == Refusal::Kind::kWrongRange);
    if (final && !call.writers.empty()) {
      // The other writers may already be prepared, and hold their locks until notified.
      scope_.Spawn(TellOfAbort(group, id, std::string(begun.status().message()), call.writers));
    }
    CO_RETURN_IF_ERROR(begun.status());
    commit = *std::move(begun);
  }
  if (const absl::Status waited = co_await commit->done.Wait(); !waited.ok()) {
    // Only this wait was cancelled. The commit continues.
    co_return Refuse(Refusal::Kind::kUnknown, waited.message());
  }
  CO_RETURN_IF_ERROR(commit->result.status());
  reply.set_timestamp(commit->result->nanoseconds());
  if (commit->timed) *reply.mutable_times() = commit->times;
  co_return reply;
}

Coordinator::CommitmentPtr Coordinator::UnderWay(const GroupPtr& group, const TransactionId& id) {
  const auto found = commits_.find(id);
  if (found != commits_.end() && found->second->asked) return found->second;
  const auto& prepared = MachineOf(group).prepared().entries();
  const auto left = prepared.find(id);
  if (!participant_.ballot() || left == prepared.end() || left->second->coordinator != group_ ||
      left->second->committed) {
    return nullptr;
  }
  const auto commit = std::make_shared<Commitment>();
  commit->attempt = {.id = id, .age = left->second->age};
  commit->ballot = *participant_.ballot();
  commit->asked = true;
  commit->writers = left->second->participants;
  commit->reports[group_] = {left->second->timestamp, left->second->valid_through};
  // The previous leader may have acknowledged the commit to the client.
  commit->decided = true;
  commits_[id] = commit;
  scope_.Spawn(ResolveInherited(group, commit));
  return commit;
}

absl::StatusOr<Coordinator::CommitmentPtr> Coordinator::BeginCommit(const GroupPtr& group,
                                                                    CommitCall* call) {
  const Attempt& attempt = call->attempt;
  RETURN_IF_ERROR(participant_.EnterToCommit(group, attempt));
  CommitmentPtr& commit = commits_[attempt.id];
  if (commit == nullptr) commit = std::make_shared<Commitment>();
  CommitmentPtr begun = commit;
  const auto refuse = [&](Refusal::Kind kind, absl::string_view why) {
    commits_.erase(attempt.id);
    return Refuse(kind, why);
  };
  const size_t commits_max = context_.options.coordinator.commits_max;
  if (commits_.size() > commits_max || sender_.size() > commits_max) {
    return refuse(Refusal::Kind::kOverloaded,
                  absl::StrCat("group ", group_.value(), " has too many commits under way"));
  }
  const auto names_this = [this](const std::vector<GroupId>& groups) {
    return std::find(groups.begin(), groups.end(), group_) != groups.end();
  };
  const bool two_phases = call->staged.parts() > 0 || !call->writers.empty();
  // The coordinator of a forwarded statement may have no writes itself (TX-FORWARD).
  if ((call->writes.empty() && !two_phases) || names_this(call->writers) ||
      names_this(call->readers)) {
    return refuse(Refusal::Kind::kInvalid, "malformed commit request");
  }
  // A transaction that waits for a lock must not be prepared elsewhere.
  if (!call->locks.empty() && (two_phases || !call->readers.empty())) {
    return refuse(Refusal::Kind::kInvalid,
                  "a commit over several groups must take its locks first");
  }
  if (!call->follows.empty() && two_phases) {
    return refuse(Refusal::Kind::kInvalid, "only a commit in one group can follow another");
  }
  static_cast<CommitCall&>(*begun) = std::move(*call);
  begun->asked = true;
  begun->ballot = *participant_.ballot();
  // A separate task runs the commit, so it continues if the gateway disconnects.
  scope_.Spawn(RunCommit(group, begun));
  begun->changed.Raise();
  return begun;
}

// --- Reports, and outcomes ---

Task<absl::StatusOr<proto::ReportReply>> Coordinator::Report(GroupPtr group,
                                                             proto::ReportRequest request) {
  const TransactionId id = wire::Decode(request.id());
  CO_ASSIGN_OR_RETURN(std::optional<Outcome> outcome, OutcomeAt(group, id));
  proto::ReportReply reply;
  const bool open = participant_.ballot() && participant_.IsOpen(id);
  if (!outcome && request.in_doubt() && !open) {
    // The transaction is not open here and cannot start to commit, so force an outcome (TX-2PC).
    CO_ASSIGN_OR_RETURN(outcome, co_await OutcomeFor(group, id, "", {}));
  }
  if (outcome) {
    wire::Encode(*outcome, reply.mutable_outcome());
    co_return reply;
  }
  // A follower refuses the report, so that the sender retries at the leader, which needs it.
  if (!request.in_doubt()) CO_RETURN_IF_ERROR(participant_.CheckLeads(group));
  if (request.in_doubt() || !open) co_return reply;
  // The commit request will go to the successor, unless it has already arrived.
  if (UnderWay(group, id) == nullptr) CO_RETURN_IF_ERROR(Participant::CheckStays(group));
  CommitmentPtr& commit = commits_[id];
  if (commit == nullptr) commit = std::make_shared<Commitment>();
  // An inherited commit may have been acknowledged. Only votes, which the logs back, decide it.
  if (commit->decided) co_return reply;
  if (request.refused().empty()) {
    commit->reports[GroupId(request.participant())] = {
        .timestamp = Timestamp(request.timestamp()),
        .guarded_until = Timestamp(request.guarded_until()),
        .contended = request.contended(),
        .clock = {Timestamp(request.earliest()), Timestamp(request.latest())}};
  } else {
    commit->refused = request.refused();
  }
  commit->changed.Raise();
  if (!commit->asked) CO_RETURN_IF_ERROR(co_await AwaitRequest(id, commit));
  co_return reply;
}

Task<absl::Status> Coordinator::AwaitRequest(TransactionId id, CommitmentPtr commit) const {
  context_.world.experiments().Probe("txn.wait.commit_request");
  const MonotonicTime end = runtime::Now() + context_.options.calls.attempt_max / 2;
  while (!commit->asked && participant_.IsOpen(id) && runtime::Now() < end) {
    CO_RETURN_IF_ERROR(co_await commit->changed.Wait(end));
  }
  if (commit->asked) co_return absl::OkStatus();
  co_return Refuse(Refusal::Kind::kNotNow, "the commit request has not arrived");
}

Task<absl::StatusOr<proto::ConcludeReply>> Coordinator::Conclude(GroupPtr group,
                                                                 proto::ConcludeRequest request) {
  const TransactionId id = wire::Decode(request.id());
  CO_ASSIGN_OR_RETURN(std::vector<GroupId> participants, wire::Decode(request.participants()));
  CO_ASSIGN_OR_RETURN(const Outcome outcome,
                      co_await OutcomeFor(group, id, std::move(*request.mutable_give_up()),
                                          std::move(participants)));
  proto::ConcludeReply reply;
  wire::Encode(outcome, reply.mutable_outcome());
  co_return reply;
}

Task<absl::StatusOr<Outcome>> Coordinator::OutcomeFor(GroupPtr group, TransactionId id,
                                                      std::string give_up,
                                                      std::vector<GroupId> participants) {
  CO_ASSIGN_OR_RETURN(std::optional<Outcome> known, OutcomeAt(group, id));
  if (known) co_return *std::move(known);
  if (const CommitmentPtr commit = UnderWay(group, id); commit != nullptr) {
    if (!give_up.empty() && !commit->decided) {
      if (!commit->refused) commit->refused = give_up;
      commit->changed.Raise();
    }
    CO_RETURN_IF_ERROR(co_await commit->done.Wait());
    if (commit->result.ok()) co_return Outcome::Committed(*commit->result);
    // The abort may be unlogged. Log it now, so that later requests get the same answer.
    give_up = std::string(commit->result.status().message());
  }
  if (give_up.empty()) give_up = "the commit request did not reach the current leader";
  co_return co_await LogAbort(std::move(group), id, std::move(give_up), std::move(participants));
}

}  // namespace txn
