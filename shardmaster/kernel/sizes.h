// Decides which shards to split and which neighbours to merge.
//
// Load:        a split makes some transactions commit in two shards. A shard is therefore split for
//              load only if it exceeds a quarter of a node's leader load and so hinders balancing.
// Hysteresis:  the thresholds for merging are far below those for splitting, so a split is not soon
//              undone.
#ifndef SHARDMASTER_KERNEL_SIZES_H_
#define SHARDMASTER_KERNEL_SIZES_H_

#include <cstddef>
#include <optional>
#include <string>

#include "shardmaster/kernel/ledger.h"
#include "shardmaster/kernel/order.h"

namespace shardmaster {

// Splits a shard that crosses a boundary in Picture::places, is too large, or is too busy.
std::optional<Order> SplitShard(Ledger* ledger, size_t shard);
// Explains why a shard that is too large or too busy cannot be split. Otherwise returns "".
std::string WhyNotSplit(const Picture& picture, const Rules& rules, const ShardLoad& load);

// Merges the shard with its right neighbour, or first moves the neighbour one step towards the same
// nodes, as SH-MERGE requires. Returns nullopt if they should stay separate.
std::optional<Order> MergeWithNext(Ledger* ledger, size_t shard);

}  // namespace shardmaster

#endif  // SHARDMASTER_KERNEL_SIZES_H_
