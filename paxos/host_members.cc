// Creates, joins and removes a node's replicas, and serves the calls of other members.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "paxos/calls.h"
#include "paxos/errors.h"
#include "paxos/host_core.h"
#include "paxos/records.h"
#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "runtime/metrics/log.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/host_table.h"
#include "runtime/world/world.h"

namespace paxos {
namespace {

using runtime::NodeId;
using runtime::Task;
using storage::GroupId;

// The limit on remembered join attempts. When it is exceeded, all are forgotten.
constexpr size_t kJoinsKept = 4096;
// The delay between attempts to remove a group while the disk refuses writes.
constexpr Duration kMemberPause = std::chrono::milliseconds(200);
constexpr Duration kCheckpointLook = std::chrono::milliseconds(20);

}  // namespace

// --- Creating a group ---

bool Host::Core::Enter(GroupId id, bool ended) {
  runtime::HostTable* const table = world_.network().hosts();
  if (table == nullptr) return true;
  runtime::HostTable::Entry& entry = table->FindOrAdd(world_.node(), id.value(), options_.number);
  if (entry.host != options_.number) return false;
  entry.ended = ended;
  return true;
}

Task<absl::StatusOr<std::shared_ptr<Group>>> Host::Core::CreateGroup(GroupId id,
                                                                     Configuration configuration) {
  CO_RETURN_IF_ERROR(configuration.Validate());
  const Member* const self = configuration.FindNode(world_.node());
  if (self == nullptr || self->learner()) {
    co_return absl::InvalidArgumentError("a group is created at its voters and read-only replicas");
  }
  if (HasLivedHere(id) || !Enter(id) || !leaving_.insert(id).second) {
    co_return absl::AlreadyExistsError(
        absl::StrCat("a replica of group ", id.value(), " is or was here already"));
  }
  Group::Start start;
  start.group = id;
  start.recovered.hard_state.self = self->replica;
  start.recovered.hard_state.witness = !self->has_rows();
  start.recovered.hard_state.configuration = configuration;
  start.applied.configuration = configuration;
  start.founding = std::make_shared<const Founding>(Founding{.configuration = configuration});
  storage::LogWrite write{.group = id, .erase = true};
  write.meta = EncodeGroupMeta(start.recovered.hard_state, start.founding.get());
  const absl::Status written = co_await disk_.log().Write(std::move(write));
  leaving_.erase(id);
  if (!written.ok()) co_return DiskTrouble(written);
  const std::shared_ptr<Group> group = AddGroup(std::move(start));
  group->Begin();
  co_return group;
}

// --- Joining ---

void Host::Core::MaybeJoin(NodeId sender, GroupId group, ReplicaId replica) {
  if (leaving_.contains(group) || unborn_.contains(group) || joining_ >= options_.joins_max ||
      closed_) {
    return;
  }
  if (joins_.size() >= kJoinsKept) {
    std::erase_if(joins_, [](const auto& join) { return join.second.has_value(); });
  }
  const auto [join, first] = joins_.try_emplace(group);
  if (!first && (!join->second || executor_.Now() < *join->second)) return;
  join->second.reset();
  ++joining_;
  scope_.Spawn(RunJoin(sender, group, replica));
}

Task<void> Host::Core::RunJoin(NodeId sender, GroupId group, ReplicaId replica) {
  const absl::Status joined = co_await Join(sender, group, replica);
  --joining_;
  if (joined.ok()) {
    joins_.erase(group);
  } else {
    joins_[group] = executor_.Now() + options_.join_pause;
    world_.log().Write(runtime::Severity::kDebug, "paxos.not_joined",
                       {{"group", group.value()}, {"why", joined.message()}});
  }
}

Task<absl::Status> Host::Core::Join(NodeId sender, GroupId id, ReplicaId replica) {
  wire::JoinRequest request;
  request.set_group(id.value());
  request.set_replica(replica.value());
  CO_ASSIGN_OR_RETURN(
      const wire::JoinReply reply,
      co_await CallReplica(&world_.network(), kJoin, sender, request, options_.call_timeout));
  Group::Start start;
  start.group = id;
  start.recovered.installed = false;
  HardState& state = start.recovered.hard_state;
  state.self = replica;
  CO_ASSIGN_OR_RETURN(state.configuration, DecodeConfiguration(reply.configuration()));
  CO_ASSIGN_OR_RETURN(state.configuration_slot, DecodeSlot(reply.configuration_slot()));
  CO_ASSIGN_OR_RETURN(const Ballot ballot, DecodeBallot(reply.ballot()));
  const Member* const self = state.configuration.Find(replica);
  if (self == nullptr || self->node != world_.node() || self->voter) {
    co_return absl::DataLossError("the leader's answer does not name this replica as a learner");
  }
  state.witness = !self->has_rows();
  // PX-DURABLE: this replica may have granted a lease vote that was lost with an earlier disk.
  // Refuse other candidates until any such vote has expired.
  const Moment moment = Now();
  if (!moment.time_safe) co_return absl::UnavailableError("the clock is not time-safe");
  state.promised = ballot;
  state.vote = {.holder = ballot.replica,
                .ballot = ballot,
                .held_until = moment.now.latest + options_.replica.lease,
                .expiry = moment.now.latest + options_.replica.lease};
  if (groups_.contains(id) || unborn_.contains(id) || !Enter(id) || !leaving_.insert(id).second) {
    co_return absl::AlreadyExistsError("it is here already");
  }
  storage::LogWrite write{.group = id, .erase = true};
  write.meta = EncodeGroupMeta(state, nullptr);
  const absl::Status written = co_await disk_.log().Write(std::move(write));
  leaving_.erase(id);
  CO_RETURN_IF_ERROR(written);
  ended_.erase(id);
  world_.log().Write(runtime::Severity::kInfo, "paxos.joined",
                     {{"group", id.value()}, {"replica", replica.value()}});
  AddGroup(std::move(start))->Begin();
  co_return absl::OkStatus();
}

Task<absl::StatusOr<wire::JoinReply>> Host::Core::ServeJoin(NodeId caller,
                                                            wire::JoinRequest request) {
  const GroupId id(request.group());
  const std::shared_ptr<Group> group = FindGroup(id);
  if (group == nullptr) co_return NoSuchGroup(id);
  const Replica& replica = group->replica();
  if (!replica.leads(Now())) co_return NotLeader(id, group->leader_node());
  group->NoteAbsent(ReplicaId(request.replica()), caller);
  const Member* const member = replica.configuration().Find(ReplicaId(request.replica()));
  if (member == nullptr || member->node != caller || member->voter) {
    co_return absl::PermissionDeniedError(
        absl::StrCat("replica ", request.replica(), " is not a learner on node ", caller.value()));
  }
  // A read-only replica that a split is about to create needs no copy of the rows.
  if (!group->IsAbsent(member->replica)) co_return NotNow(id, "the split has yet to reach it");
  wire::JoinReply reply;
  EncodeConfiguration(replica.configuration(), reply.mutable_configuration());
  reply.set_configuration_slot(replica.hard_state().configuration_slot.value());
  EncodeBallot(*replica.leading_ballot(), reply.mutable_ballot());
  co_return reply;
}

// --- Leaving ---

Task<absl::Status> Host::Core::Quiesce(std::shared_ptr<Group> group) {
  co_await group->End();
  WatchCandidacy(group);
  ClearAlarm(group.get());
  // The group's pending saves must reach the log before its erase record.
  while (!(co_await saves_->Drain()).ok()) {
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kMemberPause));
  }
  // SH-SPLIT: sync the state of child groups first, since only this group's log could rebuild it.
  while (store() == nullptr || !(co_await store()->SyncApplied()).ok()) {
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kMemberPause));
  }
  co_return absl::OkStatus();
}

Task<absl::StatusOr<HardState>> Host::Core::Suspend(std::shared_ptr<Group> group) {
  group->Drive(Now());  // This queues all that the kernel has not saved yet.
  CO_RETURN_IF_ERROR(co_await Quiesce(group));
  groups_.erase(group->id());
  instruments_.groups.Add(-1);
  HardState state = group->replica().hard_state();
  ExtendByGiven(&state.vote);
  co_return state;
}

Task<absl::Status> Host::Core::Resume(storage::RecoveredGroup log) {
  CO_RETURN_IF_ERROR(co_await LoadGroup(log));
  leaving_.erase(log.group);
  groups_.at(log.group)->Begin();
  co_return absl::OkStatus();
}

void Host::Core::Erase(GroupId group) {
  if (!closed_ && leaving_.insert(group).second) scope_.Spawn(EraseGroup(group));
}

Task<void> Host::Core::EraseGroup(GroupId id) {
  const std::shared_ptr<Group> group = FindGroup(id);
  world_.log().Write(runtime::Severity::kInfo, "paxos.removed",
                     {{"group", id.value()}, {"replica", group->replica().self().value()}});
  if (!(co_await Quiesce(group)).ok()) co_return;
  const bool over = group->state_machine().IsOver() || over_.contains(id);
  while (!(co_await disk_.log().Write(
               storage::LogWrite{.group = id, .erase = true, .meta = EncodeEndedMeta(over)}))
              .ok()) {
    if (!(co_await runtime::SleepFor(kMemberPause)).ok()) co_return;
  }
  groups_.erase(id);
  ended_.insert(id);
  Enter(id, /*ended=*/true);
  if (over) over_.insert(id);
  BeginThoseOf(id, std::nullopt);
  instruments_.groups.Add(-1);
  co_await RemoveStoredInBackground(id);
}

Task<void> Host::Core::RemoveStoredInBackground(GroupId group) {
  while (!(co_await disk_.RemoveStored(group)).ok()) {
    if (!(co_await runtime::SleepFor(kMemberPause)).ok()) co_return;
  }
  leaving_.erase(group);
}

// --- Calls from other members ---

Task<absl::StatusOr<wire::FetchChosenReply>> Host::Core::ServeFetchChosen(
    NodeId caller, wire::FetchChosenRequest request) {
  const GroupId id(request.group());
  const std::shared_ptr<Group> group = FindGroup(id);
  if (group == nullptr || !group->installed()) co_return NoSuchGroup(id);
  shelf_.Used(id, caller);
  CO_ASSIGN_OR_RETURN(const Slot from, DecodeSlot(request.from()));
  wire::FetchChosenReply reply;
  const Slot applied = group->applied();
  reply.set_applied(applied.value());
  if (from < group->truncated_before()) {
    reply.set_needs_snapshot(true);
    co_return reply;
  }
  if (from > applied) co_return reply;
  const size_t bytes_max = std::min<size_t>(request.bytes_max(), options_.fetch_bytes_max);
  CO_ASSIGN_OR_RETURN(std::vector<storage::LogEntry> entries,
                      co_await disk_.log().Read(id, from, Next(applied), bytes_max));
  Slot next = from;
  for (storage::LogEntry& entry : entries) {
    if (entry.slot != next) break;
    reply.add_entries(std::move(entry.bytes));
    next = Next(next);
  }
  // The requested entries were just truncated, or are lost.
  if (next == from) reply.set_needs_snapshot(true);
  co_return reply;
}

Task<absl::StatusOr<wire::StoreStateReply>> Host::Core::ServeStoreState(
    wire::StoreStateRequest request) {
  const GroupId id(request.group());
  CO_ASSIGN_OR_RETURN(const Slot through, DecodeSlot(request.through()));
  const MonotonicTime end = runtime::Now() + options_.call_timeout;
  while (true) {
    const std::shared_ptr<Group> group = FindGroup(id);
    if (group == nullptr || !group->current()) co_return NoSuchGroup(id);
    if (group->checkpoint() >= through && store() != nullptr) break;
    if (runtime::Now() >= end) co_return NotNow(id, "this replica has not applied that slot");
    group->CheckpointSoon();
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kCheckpointLook));
  }
  CO_RETURN_IF_ERROR(co_await store()->SyncApplied());
  co_return wire::StoreStateReply();
}

Task<absl::StatusOr<wire::FetchSnapshotReply>> Host::Core::ServeFetchSnapshot(
    NodeId caller, wire::FetchSnapshotRequest request) {
  const GroupId id(request.group());
  const std::shared_ptr<Group> group = FindGroup(id);
  if (group == nullptr || !group->installed()) co_return NoSuchGroup(id);
  co_return co_await shelf_.Serve(caller, std::move(request));
}

}  // namespace paxos
