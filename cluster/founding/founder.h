// Founder: creates a node's founding replicas (the initial members of new groups), each only once
// per data directory, and keeps their initial key ranges (txn/leader/shard_server.h).
//
// The intent is saved before a replica is created, and the completion afterwards. A replica that
// was requested while the node was down is created later. That is safe because it has made no
// promises yet.
//
// Place:       one per node, on the loop of its host.
#ifndef CLUSTER_FOUNDING_FOUNDER_H_
#define CLUSTER_FOUNDING_FOUNDER_H_

#include <vector>

#include "absl/status/status.h"
#include "cluster/data_directory.h"
#include "paxos/host.h"
#include "paxos/permits.h"
#include "runtime/tasks/task.h"

namespace cluster {

class Founder {
 public:
  // Both arguments must outlive this object.
  Founder(runtime::World* world, DataDirectory* data)
      : world_(*world), data_(*data), founded_(data->founded()) {}

  // Returns the group's initial descriptor, or an empty one if it had no founding replica here.
  txn::ShardDescriptor FoundingOf(storage::GroupId group) const;

  // Finishes interrupted creations, and creates this node's founding replicas of `shards`.
  runtime::Task<absl::Status> Make(paxos::Host* host, std::vector<ShardRecord> shards);
  // Like Make(), for all shards in `known`. Cheap if no replica is missing.
  runtime::Task<absl::Status> MakeMissing(paxos::Host* host, const Directory* known);

 private:
  bool IsMissing(const ShardRecord& shard) const;
  runtime::Task<absl::Status> Save(DataDirectory::FoundedGroups groups);

  runtime::World& world_;
  DataDirectory& data_;
  DataDirectory::FoundedGroups founded_;  // Mirrors the file on disk.
  paxos::Permits turn_{1};
};

}  // namespace cluster

#endif  // CLUSTER_FOUNDING_FOUNDER_H_
