// NewShards: creates shards for keys that no shard has yet: those of storage::kOwnShardsPart.
//
// One transaction allocates the shard numbers and writes their rows. All nodes are then notified
// and create their replicas. A node that is down does so when gossip reaches it.
//
// Place:       one per node, on its loop. The constructor's arguments outlive it.
#ifndef SHARDMASTER_NEW_SHARDS_H_
#define SHARDMASTER_NEW_SHARDS_H_

#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cluster/directory/shard_directory.h"
#include "cluster/founding/founder.h"
#include "paxos/host.h"
#include "runtime/tasks/task.h"
#include "runtime/world/network.h"
#include "shardmaster/master.h"
#include "storage/key_range.h"
#include "txn/gateway/gateway.h"

namespace isochron::server {
class FoundReply;
class FoundRequest;
}  // namespace isochron::server

namespace shardmaster {

class NewShards {
 public:
  NewShards(runtime::World* world, cluster::ShardDirectory* directory, txn::Gateway* gateway,
            ShardMaster* master, cluster::Founder* founder);

  // Starts serving requests. `host` must stay alive until Close().
  void Start(paxos::Host* host);
  void Close() { answering_ = {}; }

  // Creates one shard per range. The ranges must be adjacent, ascending and without rows. When this
  // returns, every node can find the new shards.
  runtime::Task<absl::Status> Found(std::vector<storage::KeyRange> ranges);
  // Like Found() for one range, but it may be repeated: it completes the shard of an earlier call.
  runtime::Task<absl::Status> FoundOnce(storage::KeyRange range);

 private:
  // With `once`, there is one range, and a shard that was recorded for it is used again.
  runtime::Task<absl::Status> Create(std::vector<storage::KeyRange> ranges, bool once);
  // Notifies all nodes. Succeeds if a majority of each shard's replicas has been created.
  runtime::Task<absl::Status> TellAll(std::vector<cluster::ShardRecord> shards);
  // Notifies one node. Succeeds once that node has created its replicas.
  runtime::Task<absl::Status> Tell(runtime::NodeId node, std::vector<cluster::ShardRecord> shards);
  runtime::Task<absl::StatusOr<isochron::server::FoundReply>> Answer(
      isochron::server::FoundRequest request);

  runtime::World& world_;
  cluster::ShardDirectory& directory_;
  txn::Gateway& gateway_;
  ShardMaster& master_;
  cluster::Founder& founder_;
  paxos::Host* host_ = nullptr;
  runtime::Network::Registration answering_;
};

}  // namespace shardmaster

#endif  // SHARDMASTER_NEW_SHARDS_H_
