// Founder: makes the founding replicas of a node, each once in the life of its data directory, and knows
// their founding ranges (txn/leader/shard_server.h).
//
// What is to be made is written down before it is made, and that it was made after. A replica that was
// asked for while the node was down is made later: it has promised nothing yet.
//
// Place:       one per node, on the loop of its host.
#ifndef CLUSTER_FOUNDER_H_
#define CLUSTER_FOUNDER_H_

#include <vector>

#include "absl/status/status.h"
#include "cluster/data_directory.h"
#include "paxos/host.h"
#include "paxos/permits.h"
#include "runtime/task.h"

namespace cluster {

class Founder {
 public:
  // Both outlive it.
  Founder(runtime::World* world, DataDirectory* data)
      : world_(*world), data_(*data), founded_(data->founded()) {}

  // {}: this node had no founding replica of the group.
  txn::ShardDescriptor FoundingOf(storage::GroupId group) const;

  // Makes what is still to be made, and of these shards the replicas that belong here from the founding on.
  runtime::Task<absl::Status> Make(paxos::Host* host, std::vector<ShardRecord> shards);
  // The same for all shards that somebody has heard of. Cheap if there is nothing to do.
  runtime::Task<absl::Status> MakeMissing(paxos::Host* host, const Directory* known);

 private:
  bool IsMissing(const ShardRecord& shard) const;
  runtime::Task<absl::Status> Save(DataDirectory::FoundedGroups groups);

  runtime::World& world_;
  DataDirectory& data_;
  DataDirectory::FoundedGroups founded_;  // As it is on the disk.
  paxos::Permits turn_{1};
};

}  // namespace cluster

#endif  // CLUSTER_FOUNDER_H_
