// Recovery of a cluster that has lost a majority for good (SH-RECOVER): the rows in the surviving
// data directories are copied into the first node of a new cluster.
//
// The new cluster has its own id, so an old node that turns up again cannot talk to it. The old
// directories stay usable as nodes of the old cluster.
//
// Crash:       `identity` is written last. A node refuses to start on an unfinished directory.
// Concurrency: one loop, which it blocks on the disk.
#ifndef CLUSTER_RECOVERY_RECOVERY_H_
#define CLUSTER_RECOVERY_RECOVERY_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "storage/ids.h"
#include "storage/key_range.h"
#include "storage/store/view.h"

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

// What the system rows say about all other keys. Only the floor above can read that from them.
struct RecoveredContents {
  // The ranges to copy, finite and without overlaps. Rows elsewhere are left behind.
  std::vector<storage::KeyRange> keys;
  // Where the new shards end. Later dedicated shards are founded behind this key.
  storage::Key end;
  // Each returns lines for the report: what a range holds, and what is lost with it. A shard that
  // holds nothing is not reported.
  std::function<std::vector<std::string>(const storage::KeyRange&)> describe;
  std::function<std::vector<std::string>(const storage::KeyRange&)> describe_loss;
};
// Gets the surviving system rows in the order of their keys. Its error ends the recovery before
// anything is written.
using ContentsReader =
    std::function<absl::StatusOr<RecoveredContents>(const std::vector<storage::Row>& system_rows)>;

struct RecoveryReport {
  struct Shard {
    storage::GroupId group;
    size_t voters = 0;
    size_t voters_left = 0;
    // The timestamp of the shard's last surviving log entry, or Min() if there is none.
    runtime::Timestamp through;
    // Whether the logs of all other shards reach back to `through`.
    bool checked = false;
    std::vector<std::string> contents;  // From RecoveredContents::describe.
  };

  std::vector<Shard> shards;
  // The replicas that were taken back, each with the generation in which it was set aside.
  std::vector<std::pair<storage::GroupId, std::string>> taken_back;
  std::vector<std::string> lost;  // Key ranges without any surviving replica.
  // Key ranges that are damaged in the newest replica, and come from an older one.
  std::vector<std::string> outdated;
  // The numbers of in-doubt and of partly surviving transactions; see RecoveryPlan.
  size_t in_doubt = 0;
  size_t partial = 0;
  // Set if all later commits are left out, so that no transaction survives in part.
  std::optional<runtime::Timestamp> cut;
};

runtime::Task<absl::StatusOr<RecoveryReport>> Recover(runtime::World* world,
                                                      RecoveryOptions options,
                                                      ContentsReader read_contents);

}  // namespace cluster

#endif  // CLUSTER_RECOVERY_RECOVERY_H_
