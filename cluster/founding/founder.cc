#include "cluster/founding/founder.h"

#include <algorithm>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/when.h"
#include "runtime/world/blocking.h"
#include "runtime/world/world.h"

namespace cluster {

using runtime::Task;
using storage::GroupId;

txn::ShardDescriptor Founder::FoundingOf(GroupId group) const {
  const auto founded = founded_.find(group);
  return founded == founded_.end() ? txn::ShardDescriptor() : founded->second.shard.descriptor;
}

// Only a record with the group's initial configuration and range describes a founding replica.
bool Founder::IsMissing(const ShardRecord& shard) const {
  return shard.configured_at == storage::Slot(0) && shard.descriptor.generation == 1 &&
         shard.configuration.FindNode(world_.node()) != nullptr && !founded_.contains(shard.group);
}

Task<absl::Status> Founder::Save(DataDirectory::FoundedGroups groups) {
  CO_RETURN_IF_ERROR(co_await runtime::RunBlocking(
      &world_.blocking(), [data = &data_, groups] { return data->SaveFounded(groups); }));
  founded_ = std::move(groups);
  co_return absl::OkStatus();
}

Task<absl::Status> Founder::MakeMissing(paxos::Host* host, const Directory* known) {
  std::vector<ShardRecord> missing;
  for (const auto& [group, shard] : known->shards()) {
    if (IsMissing(shard)) missing.push_back(shard);
  }
  if (missing.empty()) co_return absl::OkStatus();
  co_return co_await Make(host, std::move(missing));
}

Task<absl::Status> Founder::Make(paxos::Host* host, std::vector<ShardRecord> shards) {
  CO_ASSIGN_OR_RETURN(const paxos::Permits::Permit turn, co_await turn_.Take());
  DataDirectory::FoundedGroups groups = founded_;
  for (const ShardRecord& shard : shards) {
    if (IsMissing(shard)) groups[shard.group] = {.shard = shard};
  }
  if (groups.size() > founded_.size()) CO_RETURN_IF_ERROR(co_await Save(groups));
  std::vector<Task<absl::StatusOr<std::shared_ptr<paxos::Group>>>> making;
  bool all_made = true;
  for (auto& [group, founded] : groups) {
    if (founded.made) continue;
    all_made = false;
    founded.made = true;
    // The replica already exists if the node crashed before recording its creation.
    if (host->FindGroup(group) != nullptr) continue;
    making.push_back(host->CreateGroup(group, founded.shard.configuration));
  }
  if (all_made) co_return absl::OkStatus();
  for (const auto& group : co_await runtime::WhenAll(std::move(making))) {
    // ALREADY_EXISTS means that the replica was created before such a crash and removed since.
    if (!absl::IsAlreadyExists(group.status())) CO_RETURN_IF_ERROR(group.status());
  }
  co_return co_await Save(std::move(groups));
}

}  // namespace cluster
