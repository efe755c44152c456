// What people ask for by hand: whether it can be, and the order that does it.
//
// Errors: INVALID_ARGUMENT, one sentence that says what would work instead; UNAVAILABLE: the shard has no leader now,
// and will have one in a moment.
#ifndef SHARDMASTER_KERNEL_BY_HAND_H_
#define SHARDMASTER_KERNEL_BY_HAND_H_

#include <cstddef>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "shardmaster/kernel/order.h"
#include "shardmaster/kernel/picture.h"

namespace shardmaster {

// The shard that has the key gives up those from there on.
absl::StatusOr<Order> SplitAt(const Picture& picture, const storage::Key& key);
// The shard that begins at the key becomes one with the one before.
absl::StatusOr<Order> MergeAt(const Picture& picture, const storage::Key& key);
absl::StatusOr<Order> TransferLeader(const Picture& picture, storage::GroupId group,
                                     runtime::NodeId to);

// Wishes, which the master then sees to.
absl::Status CheckMove(const Picture& picture, const Picture::Move& move);
absl::Status CheckDrain(const Picture& picture, runtime::NodeId node);
// Whether the node has gone, so that it can be forgotten.
absl::Status CheckRemoveNode(const Picture& picture, runtime::NodeId node);
// Whether there are nodes and zones for what is wanted of a table, or of all.
absl::Status CheckRules(const Picture& picture, const Rules& rules);

}  // namespace shardmaster

#endif  // SHARDMASTER_KERNEL_BY_HAND_H_
