#include "cluster/time/masters_row.h"

#include <functional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cluster/calls.h"
#include "cluster/levels/level_row.h"
#include "runtime/base/status_macros.h"
#include "storage/key_space.h"

namespace cluster {

using runtime::NodeId;
using runtime::Task;

namespace {

TimeMembers TimeMembersOf(const ShardDirectory* directory) {
  TimeMembers members;
  for (const auto& [node, record] : directory->known().nodes()) {
    members[node] = {.region = record.region, .zone = record.zone, .has_replicas = false};
  }
  size_t without = members.size();
  for (const auto& [group, shard] : directory->known().shards()) {
    if (shard.descriptor.keys.empty()) continue;  // The shard was merged away.
    for (const paxos::Member& replica : shard.configuration.members()) {
      // The shards survive the loss of read-only replicas, so the time must not rest on them.
      if (replica.role == paxos::MemberRole::kReadOnly) continue;
      const auto member = members.find(replica.node);
      if (member != members.end() && !std::exchange(member->second.has_replicas, true)) --without;
    }
    if (without == 0) break;
  }
  return members;
}

Task<absl::Status> TakeStep(txn::Transaction* transaction, ShardDirectory* directory,
                            const MastersStep* step, truetime::Masters* newest) {
  CO_ASSIGN_OR_RETURN(*newest, co_await LockMastersRow(transaction, txn::LockMode::kExclusive));
  if (newest->version >= step->next.version) co_return absl::OkStatus();
  if (step->asked) {
    // A node that joins later reads the row in the transaction that gives it its number.
    CO_ASSIGN_OR_RETURN(
        const LevelRow level,
        co_await LockLevelRow(transaction, txn::LockMode::kShared, runtime::Level::k1));
    CO_ASSIGN_OR_RETURN(const Directory members, co_await LockMembers(transaction, &level));
    directory->Learn(members);
    for (const NodeId node : members.removed()) {
      if (step->AccountsFor(node)) continue;
      co_return absl::UnavailableError(absl::StrCat("node ", node.value(), " must be fenced"));
    }
    for (const auto& [node, record] : members.nodes()) {
      if (step->AccountsFor(node)) continue;
      co_return absl::UnavailableError(absl::StrCat("node ", node.value(), " must answer"));
    }
  }
  *newest = step->next;
  wire::TimeMasters row;
  EncodeMasters(*newest, &row);
  co_return transaction->Put(MastersKey(), row.SerializeAsString());
}

Task<absl::StatusOr<truetime::Masters>> CommitStep(ShardDirectory* directory, txn::Gateway* gateway,
                                                   MastersStep step) {
  truetime::Masters newest;
  const txn::Gateway::Body body = [&](txn::Transaction* transaction) {
    return TakeStep(transaction, directory, &step, &newest);
  };
  CO_RETURN_IF_ERROR((co_await gateway->Run(body)).status());
  co_return newest;
}

}  // namespace

txn::Key MastersKey() { return storage::SystemKey(storage::SystemRows::kShardWishes, 1); }

Task<absl::StatusOr<truetime::Masters>> LockMastersRow(txn::Transaction* transaction,
                                                       txn::LockMode mode) {
  CO_ASSIGN_OR_RETURN(const txn::Values values, co_await transaction->Get({MastersKey()}, mode));
  wire::TimeMasters row;
  if (row.ParseFromString(values.at(0).value_or(""))) co_return DecodeMasters(row);
  co_return absl::DataLossError("the row with the time masters cannot be read");
}

MasterChangerBase ChangerBaseOf(ShardDirectory* directory, txn::Gateway* gateway,
                                runtime::Duration lease_max) {
  return {.members = std::bind_front(TimeMembersOf, directory),
          .removed = [directory] { return directory->known().removed(); },
          .lease_max = lease_max,
          .commit = std::bind_front(CommitStep, directory, gateway)};
}

}  // namespace cluster
