// Founding: what a cluster begins with: shards that have all keys together, with replicas on its first
// nodes. A cluster of one machine begins with all its nodes; otherwise the first founds it alone, and the
// others join (members.h).
#ifndef CLUSTER_FOUNDING_H_
#define CLUSTER_FOUNDING_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "cluster/directory.h"

namespace leveldb {
class Env;
}
namespace runtime {
class Random;
}

namespace cluster {

struct Founding {
  std::string cluster;  // Its name, which no other cluster has.
  std::vector<runtime::NodeId> nodes;
  std::vector<ShardRecord> shards;
};

// For nodes 1 to `nodes`. Each shard has `replicas` of them, or all if there are fewer. CHECKs that there
// is a node, and 1 to sql::kFoundingShardsMax shards.
Founding PlanFounding(runtime::Random* random, int nodes, int shards, int replicas);

// Makes the data directory of one of the nodes. Blocks on the disk.
absl::Status MakeFoundingNode(leveldb::Env* files, const std::string& path, runtime::NodeId node,
                              const Founding& founding);

}  // namespace cluster

#endif  // CLUSTER_FOUNDING_H_
