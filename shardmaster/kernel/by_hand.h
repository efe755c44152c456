// Validates an operator's manual requests and turns them into orders.
//
// Errors:      INVALID_ARGUMENT with one sentence that suggests an alternative; UNAVAILABLE if the
//              shard is temporarily without a leader.
#ifndef SHARDMASTER_KERNEL_BY_HAND_H_
#define SHARDMASTER_KERNEL_BY_HAND_H_

#include <cstddef>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "shardmaster/kernel/order.h"
#include "shardmaster/kernel/picture.h"

namespace shardmaster {

// Splits the shard that contains `key`. The new shard starts at `key`.
absl::StatusOr<Order> SplitAt(const Picture& picture, const storage::Key& key);
// Merges the shard that starts at `key` into its left neighbour.
absl::StatusOr<Order> MergeAt(const Picture& picture, const storage::Key& key);
absl::StatusOr<Order> ChangeLoop(const Picture& picture, storage::GroupId group, int loop);
absl::StatusOr<Order> TransferLeader(const Picture& picture, storage::GroupId group,
                                     runtime::NodeId to);

// These validate requests that are stored for the master to execute later.
absl::Status CheckMove(const Picture& picture, const Picture::Move& move);
absl::Status CheckDrain(const Picture& picture, runtime::NodeId node);
// Checks that the node is down and may be removed permanently.
absl::Status CheckRemoveNode(const Picture& picture, runtime::NodeId node);
// Checks that the cluster has the nodes and zones that `rules` require.
absl::Status CheckRules(const Picture& picture, const Rules& rules);
// The same for a named placement. Nodes that do not answer count, and drained ones do not.
absl::Status CheckPlacement(const Picture& picture, const NamedPlacement& placement);

}  // namespace shardmaster

#endif  // SHARDMASTER_KERNEL_BY_HAND_H_
