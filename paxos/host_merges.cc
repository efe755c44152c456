// Merges: one group takes over another group's keys, and the rows stay in place (SH-MERGE).
//
// Each node transfers ownership on its own, in one store write, once both local replicas have
// reached the merge. Until then the rows belong to the old group on this node.
#include <algorithm>
#include <utility>

#include "paxos/host_core.h"
#include "paxos/records.h"
#include "runtime/base/status_macros.h"
#include "runtime/world/host_table.h"
#include "runtime/world/world.h"

namespace paxos {

using runtime::Task;

absl::StatusOr<Held> Host::Core::Hold(const Takeover& takeover) {
  absl::Status later = absl::UnavailableError("the other group is behind here");
  if (unborn_.contains(takeover.group)) return later;
  const std::shared_ptr<Group> group = FindGroup(takeover.group);
  if (group == nullptr) {
    const runtime::HostTable* const table = world_.network().hosts();
    const auto* const entry =
        table == nullptr ? nullptr : table->Find(world_.node(), takeover.group.value());
    if (entry == nullptr || entry->ended ||
        (entry->host == options_.number && !leaving_.contains(takeover.group))) {
      return absl::NotFoundError("the other group is not here");
    }
    // PX-ONE-HOST: the rows are on this node, and no other node may have them in the right store.
    if (options_.needs_group) options_.needs_group(takeover.group);
    return later;
  }
  if (!group->current()) return later;
  if (group->keys()->empty()) return absl::NotFoundError("the rows were given away here");
  std::optional<Permits::Permit> permit = claims_.TryTake();
  if (!permit || !group->PauseApplying(takeover.slot)) return later;
  ++takeovers_;
  return Held{group, *std::move(permit)};
}

Task<absl::Status> Host::Core::FreeRows(storage::GroupId claimer, storage::KeySet keys) {
  for (const std::shared_ptr<Group>& group : groups()) {
    const std::optional<storage::KeySet> its = group->keys();
    const bool in_the_way = group->id() != claimer && its && its->Overlaps(keys);
    if (!in_the_way || !group->state_machine().HasRowsOfOthers()) continue;
    if (store() == nullptr) co_return absl::UnavailableError("the store is being replaced");
    if (!group->PauseApplying(Slot(0))) co_return absl::UnavailableError("it applies something");
    storage::ApplyBatch batch(store()->epoch());
    batch.SetApplied(group->id(), EncodeAppliedState(WithoutRows(group->applied_state())));
    const absl::Status written = co_await store()->Write(std::move(batch));
    group->ResumeApplying();
    CO_RETURN_IF_ERROR(written);
  }
  co_return absl::OkStatus();
}

}  // namespace paxos
