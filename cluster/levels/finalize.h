// Finalize: raises the cluster to the newest level of this node's release (UP-LEVEL).
//
// One transaction locks the level's row and the list of members, so no node joins meanwhile. It
// asks every member for its release, then has each promise the level (level_keeper.h), and commits
// the level. The first round writes nothing, so the usual refusal leaves no trace.
//
// Errors:      FAILED_PRECONDITION names every member that is in the way. After any other error the
//              level may have been raised. A finalize may be repeated, also concurrently.
// Place:       runs on the node's loop. The arguments outlive the task.
#ifndef CLUSTER_LEVELS_FINALIZE_H_
#define CLUSTER_LEVELS_FINALIZE_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "cluster/directory/shard_directory.h"
#include "runtime/tasks/task.h"
#include "txn/gateway/gateway.h"

namespace cluster {

enum class FinalizeIf : uint8_t { kAllMembersAreReady, kOnlyMember };

// Returns a sentence for the operator. By then, every node that answers uses the new level.
runtime::Task<absl::StatusOr<std::string>> Finalize(
    runtime::World* world, ShardDirectory* directory, txn::Gateway* gateway,
    FinalizeIf condition = FinalizeIf::kAllMembersAreReady);

}  // namespace cluster

#endif  // CLUSTER_LEVELS_FINALIZE_H_
