// LevelReport: how far an upgrade has come, as one node knows it. It is for operators to read: the
// releases come from gossip and may be stale, so a finalize asks the nodes themselves.
#ifndef CLUSTER_LEVELS_LEVEL_REPORT_H_
#define CLUSTER_LEVELS_LEVEL_REPORT_H_

#include <string>
#include <vector>

#include "cluster/directory/shard_directory.h"
#include "runtime/levels/release.h"

namespace cluster {

struct LevelReport {
  runtime::Level level;
  runtime::Level newest;                      // The newest level that this node reads.
  std::vector<runtime::NodeId> nodes_behind;  // The nodes that are not known to read `newest`.
  std::string advice;                         // Empty if the cluster is at `newest`.
};

LevelReport ReportLevel(runtime::Level level, const ShardDirectory& directory);

}  // namespace cluster

#endif  // CLUSTER_LEVELS_LEVEL_REPORT_H_
