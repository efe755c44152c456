// Creates the groups that result from splits (SH-SPLIT), and tracks which group owns which keys on
// this node.
//
// A child replica is written to the log first. It is `unborn` until the local parent replica has
// applied the split and so written the child's state. That state is synced before the child takes
// part, because the parent may be gone after a crash.
//
// A replica is created only once: a removed replica leaves a tombstone in the log. A parent that
// replays the split after the store lost data therefore cannot recreate a replica that has voted
// (PX-DURABLE).
#include <algorithm>
#include <utility>

#include "paxos/host_core.h"
#include "paxos/records.h"
#include "runtime/base/status_macros.h"
#include "runtime/metrics/log.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/world.h"

namespace paxos {
namespace {

using runtime::Task;
using storage::GroupId;

// The delay between retries while the store or the log refuses writes.
constexpr Duration kBirthRetryPause = std::chrono::milliseconds(50);

// Returns the replica in whose ballot `slot` was accepted here, unless it has been applied.
ReplicaId ProposerOf(const Group* group, Slot slot) {
  const AcceptedEntry* const entry =
      group == nullptr ? nullptr : group->replica().window().Find(slot);
  return entry == nullptr ? ReplicaId() : entry->ballot.replica;
}

}  // namespace

bool Host::Core::HasLivedHere(GroupId id) const {
  return groups_.contains(id) || unborn_.contains(id) || ended_.contains(id) || OtherHost(id);
}

bool Host::Core::AwaitsChildOf(GroupId parent) const {
  return std::ranges::any_of(
      unborn_, [parent](const auto& one) { return one.second.founding.parent == parent; });
}

// --- Creating the child's log ---

Task<absl::Status> Host::Core::Expect(GroupId parent, ReplicaId self, Child child) {
  const GroupId id = child.group;
  // A replica that joined the parent after the split is not in the child. Ids are never reused.
  const Member* const member = child.configuration.Find(self);
  if (member == nullptr || HasLivedHere(id)) co_return absl::OkStatus();
  if (!Enter(id) || !leaving_.insert(id).second)
    co_return absl::UnavailableError("the replica is being created or removed");
  const ReplicaId proposer = ProposerOf(FindGroup(parent).get(), child.slot);
  HardState state;
  state.self = self;
  state.witness = !member->has_rows();
  state.configuration = child.configuration;
  // PX-CEILING: every phase 1 in the child will report the parent's timestamp bound.
  state.ceiling = child.floor;
  const Founding founding{
      .configuration = std::move(child.configuration), .parent = parent, .parent_slot = child.slot};
  storage::LogWrite write{.group = id, .erase = true};
  write.meta = EncodeGroupMeta(state, &founding);
  storage::RecoveredGroup log{
      .group = id, .meta = *write.meta, .truncated_before = {}, .first = {}, .last = {}};
  const absl::Status written = co_await disk_.log().Write(std::move(write));
  leaving_.erase(id);
  CO_RETURN_IF_ERROR(written);
  unborn_.emplace(id, Unborn{.log = std::move(log), .founding = founding, .proposer = proposer});
  co_return absl::OkStatus();
}

bool Host::Core::StateMayCome(const Founding& founding) const {
  const std::shared_ptr<Group> parent = FindGroup(founding.parent);
  return parent != nullptr && (!parent->current() || parent->applied() < founding.parent_slot);
}

// --- Starting the child ---

void Host::Core::HasApplied(GroupId group, Slot slot) {
  if (!unborn_.empty()) BeginThoseOf(group, slot);
}

void Host::Core::BeginThoseOf(GroupId parent, std::optional<Slot> applied) {
  for (auto& [id, unborn] : unborn_) {
    if (unborn.founding.parent != parent) continue;
    if (applied && *applied < unborn.founding.parent_slot) continue;
    if (!std::exchange(unborn.begins, true)) scope_.Spawn(BringToLife(id));
  }
}

void Host::Core::BeginOrphans() {
  std::set<GroupId> parents;
  for (const auto& [id, unborn] : unborn_) parents.insert(unborn.founding.parent);
  for (const GroupId parent : parents) {
    if (!groups_.contains(parent) && !unborn_.contains(parent)) BeginThoseOf(parent, std::nullopt);
  }
}

Task<void> Host::Core::BringToLife(GroupId id) {
  while (!(co_await TryBringToLife(id)).ok()) {
    if (!(co_await runtime::SleepFor(kBirthRetryPause)).ok()) co_return;
  }
}

Task<absl::Status> Host::Core::LoadGroup(storage::RecoveredGroup log) {
  if (store() == nullptr) co_return absl::UnavailableError("the store is being replaced");
  CO_ASSIGN_OR_RETURN(const std::vector<storage::StoredGroup> stored, co_await store()->Groups());
  const auto there = std::ranges::find(stored, log.group, &storage::StoredGroup::group);
  // The store may have been replaced since the split. The parent then writes the state again.
  if (there == stored.end() && unborn_.contains(log.group)) {
    const Founding& founding = unborn_.at(log.group).founding;
    if (StateMayCome(founding) && FindGroup(founding.parent)->installed()) {
      co_return absl::UnavailableError("its parent is behind");
    }
  }
  // A replica without stored state fetches a snapshot from the other members.
  co_return co_await RecoverGroup(std::move(log), there == stored.end() ? nullptr : &*there);
}

Task<absl::Status> Host::Core::TryBringToLife(GroupId id) {
  if (store() == nullptr) co_return absl::UnavailableError("the store is being replaced");
  // PX-DURABLE: sync first, since the parent may now be removed and could not replay the split.
  CO_RETURN_IF_ERROR(co_await store()->SyncApplied());
  CO_RETURN_IF_ERROR(co_await LoadGroup(unborn_.at(id).log));
  const Unborn born = std::move(unborn_.extract(id).mapped());
  world_.log().Write(runtime::Severity::kInfo, "paxos.split_off",
                     {{"group", id.value()}, {"parent", born.founding.parent.value()}});
  const std::shared_ptr<Group> group = groups_.at(id);
  group->Begin();
  // The proposer of the split is the first candidate, so the keys keep their leader. The parent's
  // present leader would not do: during a hand-over, two replicas would each name themselves, and
  // a contested election loses the locks that the split carries (TX-BEQUEST).
  group->SetFirstCandidate(born.proposer);
  co_return absl::OkStatus();
}

bool Host::Core::HaveBegun(const std::vector<Child>& children) const {
  for (const Child& child : children) {
    const std::shared_ptr<Group> group = FindGroup(child.group);
    const bool open = group != nullptr && group->replica().chosen_through() == Slot(0);
    if (open || unborn_.contains(child.group)) return false;
  }
  return true;
}

void Host::Core::Discard(GroupId child) {
  if (groups_.contains(child) || unborn_.contains(child) || !leaving_.insert(child).second) return;
  scope_.Spawn(RemoveStoredInBackground(child));
}

// --- Key ownership ---

Task<absl::StatusOr<Permits::Permit>> Host::Core::Claim(GroupId group, storage::KeySet keys) {
  CO_ASSIGN_OR_RETURN(Permits::Permit permit, co_await claims_.Take());
  if (store() == nullptr) co_return absl::UnavailableError("the store is being replaced");
  CO_RETURN_IF_ERROR(co_await FreeRows(group, keys));
  if (store() == nullptr) co_return absl::UnavailableError("the store is being replaced");
  CO_ASSIGN_OR_RETURN(const std::vector<storage::StoredGroup> stored, co_await store()->Groups());
  const absl::Status taken = absl::UnavailableError(
      "a lagging replica of another group on this node still holds some of the keys");
  for (const std::shared_ptr<Group>& other : groups()) {
    const std::optional<storage::KeySet> its = other->keys();
    if (other->id() != group && its && its->Overlaps(keys)) co_return taken;
  }
  for (const storage::StoredGroup& one : stored) {
    CO_ASSIGN_OR_RETURN(const storage::KeySet its, KeysOf(one));
    if (one.group != group && its.Overlaps(keys)) co_return taken;
  }
  co_return permit;
}

}  // namespace paxos
