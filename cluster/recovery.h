// Recovery of a cluster that has lost a majority for good (SH-RECOVER): the rows in the surviving
// data directories are copied into the first node of a new cluster.
//
// The new cluster has its own id, so an old node that turns up again cannot talk to it. The old
// directories stay usable as nodes of the old cluster.
//
// Crash:       `identity` is written last. A node refuses to start on an unfinished directory.
// Concurrency: one loop, which it blocks on the disk.
#ifndef CLUSTER_RECOVERY_H_
#define CLUSTER_RECOVERY_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/task.h"
#include "runtime/time.h"
#include "storage/ids.h"

namespace runtime {
class World;
}

namespace cluster {

struct RecoveryOptions {
  std::vector<std::string> from;  // Data directories of stopped nodes.
  std::string to = {};            // A new or empty directory. Omit for a dry run.
  // Takes the newest rows of every shard, even if some transactions survive only in part.
  bool keep_partial = false;
};

struct RecoveryReport {
  struct Shard {
    storage::GroupId group;
    size_t voters = 0;
    size_t voters_left = 0;
    // The timestamp of the shard's last surviving log entry, or Min() if there is none.
    runtime::Timestamp through;
    // Whether the logs of all other shards reach back to `through`.
    bool checked = false;
    std::vector<std::string> tables;
  };

  std::vector<Shard> shards;
  // The replicas that were taken back, each with the generation in which it was set aside.
  std::vector<std::pair<storage::GroupId, std::string>> taken_back;
  std::vector<std::string> lost;  // Key ranges without any surviving replica, by table and key.
  // The numbers of in-doubt and of partly surviving transactions; see RecoveryPlan.
  size_t in_doubt = 0;
  size_t partial = 0;
  // Set if all later commits are left out, so that no transaction survives in part.
  std::optional<runtime::Timestamp> cut;
};

runtime::Task<absl::StatusOr<RecoveryReport>> Recover(runtime::World* world,
                                                      RecoveryOptions options);

}  // namespace cluster

#endif  // CLUSTER_RECOVERY_H_
