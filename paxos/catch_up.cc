#include "paxos/catch_up.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "paxos/calls.h"
#include "paxos/features.h"
#include "paxos/group.h"
#include "paxos/instruments.h"
#include "paxos/records.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/metrics/log.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/when.h"
#include "runtime/world/network.h"
#include "runtime/world/world.h"
#include "storage/log/log_store.h"
#include "storage/store/snapshots/range_snapshot.h"
#include "storage/store/store.h"

namespace paxos {
namespace {

using runtime::NodeId;
using runtime::Task;
namespace wire = ::isochron::paxos;

// --- From the log ---

absl::StatusOr<std::vector<AcceptedEntry>> Decode(Slot from, const wire::FetchChosenReply& reply) {
  std::vector<AcceptedEntry> entries;
  for (const std::string& bytes : reply.entries()) {
    ASSIGN_OR_RETURN(AcceptedEntry entry, DecodeLogEntry(from, bytes));
    entries.push_back(std::move(entry));
    from = Next(from);
  }
  return entries;
}

// Fetches all chosen entries that `node` has. Returns OUT_OF_RANGE if a snapshot is needed.
Task<absl::Status> LearnFrom(Group* group, NodeId node) {
  GroupHome& home = group->home();
  bool learned = false;
  while (true) {
    while (!group->HasRoom()) {
      CO_RETURN_IF_ERROR(co_await group->WaitForChange(MonotonicTime::Max()));
      // Without state no entry is applied, so the window would stay full.
      if (!group->installed()) co_return absl::OutOfRangeError("the state was lost");
    }
    const Slot from = Next(group->replica().chosen_through());
    wire::FetchChosenRequest request;
    request.set_group(group->id().value());
    request.set_from(from.value());
    request.set_bytes_max(home.options().fetch_bytes_max);
    CO_ASSIGN_OR_RETURN(const wire::FetchChosenReply reply,
                        co_await CallReplica(&home.world().network(), kFetchChosen, node,
                                             std::move(request), home.options().call_timeout));
    if (reply.needs_snapshot()) co_return absl::OutOfRangeError("a snapshot is needed");
    CO_ASSIGN_OR_RETURN(std::vector<AcceptedEntry> entries, Decode(from, reply));
    if (!entries.empty()) group->Learn(std::move(entries));
    const Slot known = group->replica().chosen_through();
    learned = learned || known >= from;
    if (known.value() >= reply.applied()) {
      co_return learned ? absl::OkStatus() : absl::NotFoundError("the peer has no newer entries");
    }
    if (known < from)
      co_return absl::DataLossError("the received entries do not continue this log");
  }
}

// --- By a snapshot ---

// The oldest state that the replica accepts. If no other member can lead, nobody will bring the
// source up to date. The replica then takes any state that its own log continues.
Slot OldestUseful(const Group& group) {
  const Replica& replica = group.replica();
  const auto other_may_lead = [&replica](const Member& member) {
    return member.may_lead() && member.replica != replica.self();
  };
  if (std::ranges::any_of(replica.configuration().members(), other_may_lead)) {
    return replica.applied();
  }
  return std::min(replica.applied(), Previous(group.truncated_before()));
}

// Fetches the chunk at `token` from `offset` on. The reply may have only a slice of it.
Task<absl::StatusOr<wire::FetchSnapshotReply>> FetchSlice(Group* group, NodeId node,
                                                          uint64_t snapshot, std::string token,
                                                          uint64_t offset = 0) {
  GroupHome& home = group->home();
  wire::FetchSnapshotRequest request;
  request.set_group(group->id().value());
  request.set_snapshot(snapshot);
  request.set_resume_token(std::move(token));
  request.set_witness(group->witness());
  request.set_not_before(OldestUseful(*group).value());
  request.set_whole_files(home.world().level().Allows(runtime::feature::kWholeFiles));
  request.set_offset(offset);
  co_return co_await CallReplica(&home.world().network(), kFetchSnapshot, node, std::move(request),
                                 home.options().chunk_timeout());
}

// Fetches a slice with retries, so that a broken connection does not abort the snapshot.
Task<absl::StatusOr<wire::FetchSnapshotReply>> FetchSliceAgain(Group* group, NodeId node,
                                                               uint64_t snapshot, std::string token,
                                                               uint64_t offset) {
  const HostOptions& options = group->home().options();
  const MonotonicTime end = runtime::Executor::Current().Now() + options.snapshot_idle_max;
  while (true) {
    absl::StatusOr<wire::FetchSnapshotReply> reply =
        co_await FetchSlice(group, node, snapshot, token, offset);
    const bool again =
        absl::IsUnavailable(reply.status()) || absl::IsDeadlineExceeded(reply.status());
    if (!again || runtime::Executor::Current().Now() >= end) co_return reply;
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(options.catch_up_pause));
  }
}

// Fetches a whole chunk, at the pace of copies. `reply` has its first slice, or only the snapshot.
Task<absl::StatusOr<wire::FetchSnapshotReply>> FetchChunk(Group* group, NodeId node,
                                                          wire::FetchSnapshotReply reply,
                                                          std::string token) {
  constexpr uint64_t kReservedBytes = 32 << 20;
  GroupHome& home = group->home();
  std::string chunk;
  do {
    if (!chunk.empty() || reply.chunk().empty()) {
      CO_ASSIGN_OR_RETURN(
          reply, co_await FetchSliceAgain(group, node, reply.snapshot(), token, chunk.size()));
    }
    if (reply.chunk().empty()) co_return absl::DataLossError("a snapshot has an empty chunk");
    if (chunk.empty()) chunk.reserve(reply.chunk().size() + std::min(reply.rest(), kReservedBytes));
    chunk += reply.chunk();
    home.instruments().snapshot_bytes.Add(static_cast<double>(reply.chunk().size()));
    CO_RETURN_IF_ERROR(
        co_await runtime::SleepUntil(home.copy_pace().Took(reply.chunk().size(), runtime::Now())));
  } while (reply.rest() > 0);
  reply.set_chunk(std::move(chunk));
  co_return reply;
}

// Fetches the first slice of an interrupted snapshot if possible, or else of a new one.
Task<absl::StatusOr<wire::FetchSnapshotReply>> FetchFirst(Group* group, NodeId node) {
  if (group->begun_snapshot() != 0) {
    absl::StatusOr<wire::FetchSnapshotReply> reply =
        co_await FetchSlice(group, node, group->begun_snapshot(), "");
    if (reply.ok()) co_return reply;
  }
  co_return co_await FetchSlice(group, node, 0, "");
}

// Lets `node` drop the snapshot now, instead of after its idle timeout.
Task<void> ReleaseSnapshot(Group* group, NodeId node, uint64_t snapshot) {
  GroupHome& home = group->home();
  wire::FetchSnapshotRequest request;
  request.set_group(group->id().value());
  request.set_snapshot(snapshot);
  request.set_done(true);
  (void)co_await CallReplica(&home.world().network(), kFetchSnapshot, node, std::move(request),
                             home.options().call_timeout);
}

// Removes the group's local rows outside the snapshot's keys. An interrupted install of other
// keys, or a split that this replica missed, may have left them.
Task<absl::Status> RemoveRemains(Group* group, storage::KeySet keys) {
  storage::Store* const store = group->home().store();
  if (store == nullptr) co_return absl::UnavailableError("the store is being replaced");
  CO_ASSIGN_OR_RETURN(const std::vector<storage::StoredGroup> stored, co_await store->Groups());
  for (const storage::StoredGroup& one : stored) {
    if (one.group != group->id()) continue;
    CO_ASSIGN_OR_RETURN(const storage::KeySet before, KeysOf(one));
    if (keys.ContainsAll(before) || (one.applied.empty() && !one.install)) continue;
    std::optional<std::string> resume = "";
    while (resume) {
      CO_ASSIGN_OR_RETURN(const storage::WorkStep step,
                          co_await store->RemoveGroup(one.group, before, *resume));
      resume = step.resume;
    }
  }
  co_return absl::OkStatus();
}

// Claims `keys` for the group on this node, and then starts the install. `had_state`: the replica
// was installed when it asked for the snapshot.
Task<absl::StatusOr<std::unique_ptr<storage::SnapshotInstaller>>> Begin(Group* group,
                                                                        storage::KeySet keys,
                                                                        uint64_t snapshot,
                                                                        bool had_state) {
  GroupHome& home = group->home();
  CO_ASSIGN_OR_RETURN(const Permits::Permit claim, co_await home.Claim(group->id(), keys));
  if (group->installed() && !had_state) co_return absl::AbortedError("the state was taken back");
  CO_RETURN_IF_ERROR(co_await group->BeginInstall(snapshot));
  CO_RETURN_IF_ERROR(co_await RemoveRemains(group, keys));
  if (home.store() == nullptr) co_return absl::UnavailableError("the store is being replaced");
  co_return co_await storage::SnapshotInstaller::Begin(home.store(), group->id(), keys, snapshot);
}

// PX-WITNESS-LOG: a witness has no entry at or below its snapshot. So before a new one can be
// promoted, it asks the full members to make their state durable through that slot. It does not
// wait for those that fail, because the group may need the witness to replace them.
Task<void> LetVotersStore(Group* group, AppliedState snapshot) {
  GroupHome& home = group->home();
  if (!group->witness() || snapshot.configuration.IsVoter(group->replica().self()) ||
      !home.world().level().Allows(runtime::feature::kStoreState)) {
    co_return;
  }
  wire::StoreStateRequest request;
  request.set_group(group->id().value());
  request.set_through(snapshot.slot.value());
  std::vector<Task<absl::StatusOr<wire::StoreStateReply>>> calls;
  for (const Member& member : snapshot.configuration.members()) {
    if (member.role != MemberRole::kFull) continue;
    calls.push_back(CallReplica(&home.world().network(), kStoreState, member.node, request,
                                home.options().call_timeout));
  }
  co_await runtime::WhenAll(std::move(calls));
}

// Installs a snapshot from `node` and returns its id. The caller must release it.
Task<absl::StatusOr<uint64_t>> InstallFrom(Group* group, NodeId node) {
  GroupHome& home = group->home();
  const bool had_state = group->installed();
  CO_ASSIGN_OR_RETURN(const Permits::Permit permit, co_await home.installs().Take());
  CO_ASSIGN_OR_RETURN(wire::FetchSnapshotReply reply, co_await FetchFirst(group, node));
  CO_ASSIGN_OR_RETURN(const AppliedState state, DecodeAppliedState(reply.applied()));
  if (state.slot < OldestUseful(*group)) {
    // Release the snapshot: the next attempt asks for a new one.
    co_await ReleaseSnapshot(group, node, reply.snapshot());
    co_return absl::FailedPreconditionError("the snapshot is older than this replica's state");
  }
  co_await LetVotersStore(group, state);
  absl::StatusOr<std::unique_ptr<storage::SnapshotInstaller>> begun =
      co_await Begin(group, state.keys, reply.snapshot(), had_state);
  if (!begun.ok()) {
    // If the install never began, release the snapshot: the next attempt may be much later.
    if (group->begun_snapshot() == 0) co_await ReleaseSnapshot(group, node, reply.snapshot());
    co_return begun.status();
  }
  const std::unique_ptr<storage::SnapshotInstaller> installer = *std::move(begun);
  // An install that a crash interrupted resumes at its token, not at the first chunk.
  if (!installer->resume_token().empty()) reply.clear_chunk();
  bool fetched = false;  // Whether `reply` has all of the next chunk.
  while (!installer->done()) {
    if (!fetched) {
      CO_ASSIGN_OR_RETURN(reply,
                          co_await FetchChunk(group, node, reply, installer->resume_token()));
    }
    std::string chunk = std::move(*reply.mutable_chunk());
    reply.clear_chunk();
    fetched = !reply.next().empty();
    if (!fetched) {
      CO_RETURN_IF_ERROR(co_await installer->Add(std::move(chunk)));
      continue;
    }
    // Fetch the next chunk while this one is written.
    auto [added, next] = co_await runtime::WhenAll(installer->Add(std::move(chunk)),
                                                   FetchChunk(group, node, reply, reply.next()));
    CO_RETURN_IF_ERROR(added);
    CO_ASSIGN_OR_RETURN(reply, std::move(next));
  }
  CO_ASSIGN_OR_RETURN(const AppliedState installed, DecodeAppliedState(installer->applied()));
  if (installed.slot != state.slot) {
    co_await ReleaseSnapshot(group, node, reply.snapshot());
    co_return absl::DataLossError("the snapshot is not of the slot that it was said to be");
  }
  if (home.store() == nullptr) co_return absl::UnavailableError("the store is being replaced");
  CO_RETURN_IF_ERROR(
      co_await OpenInstalled(&home.log(), home.store(), group->id(), installed.slot));
  group->WasCut(Next(installed.slot));
  group->Installed(installed);
  co_return reply.snapshot();
}

// Installs a snapshot, and then fetches the entries chosen in the meantime. `node` keeps those
// entries until the snapshot is released.
Task<absl::Status> InstallAndLearnFrom(Group* group, NodeId node) {
  CO_ASSIGN_OR_RETURN(const uint64_t snapshot, co_await InstallFrom(group, node));
  const absl::Status learned = co_await LearnFrom(group, node);
  co_await ReleaseSnapshot(group, node, snapshot);
  co_return absl::IsNotFound(learned) ? absl::OkStatus() : learned;
}

// PX-WITNESS-LOG: a witness keeps more log than a full replica. Its entries are better than a
// snapshot, which destroys the local state first and is of no use if its source fails midway.
Task<bool> LearnFromWitnesses(Group* group, NodeId except) {
  const std::vector<Member> members = group->replica().configuration().members();
  for (const Member& member : members) {
    if (member.has_rows() || member.node == except || member.replica == group->replica().self()) {
      continue;
    }
    if (group->installed() && (co_await LearnFrom(group, member.node)).ok()) co_return true;
  }
  co_return false;
}

}  // namespace

Task<absl::Status> OpenInstalled(storage::LogStore* log, storage::Store* store,
                                 storage::GroupId group, storage::Slot slot) {
  // Entries accepted here through `slot` may differ from the chosen ones, so they must not be
  // served. They had to be kept until the snapshot was complete (PX-DURABLE).
  CO_RETURN_IF_ERROR(
      co_await log->Write(storage::LogWrite{.group = group, .truncate_before = Next(slot)}));
  co_return co_await storage::SnapshotInstaller::Open(store, group);
}

Task<void> CatchUp(Group* group, ReplicaId first) {
  GroupHome& home = group->home();
  for (const NodeId node : group->Teachers(first)) {
    absl::Status done = absl::OutOfRangeError("not installed");
    if (group->installed()) done = co_await LearnFrom(group, node);
    if (absl::IsOutOfRange(done) && co_await LearnFromWitnesses(group, node)) co_return;
    if (absl::IsOutOfRange(done) && !group->ended()) {
      done = co_await InstallAndLearnFrom(group, node);
    }
    if (done.ok() || group->ended()) co_return;
    home.world().log().Write(
        runtime::Severity::kDebug, "paxos.catch_up_failed",
        {{"group", group->id().value()}, {"from_node", node.value()}, {"why", done.message()}});
  }
  (void)co_await runtime::SleepFor(home.options().catch_up_pause);
}

}  // namespace paxos
