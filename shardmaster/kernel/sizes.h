// Decides which shards to split and which neighbours to merge.
//
// Load:        only a busy node has shards split for their load (relief.h).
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

// Whether `key` is a valid split key for `range`.
bool Cuts(const storage::KeyRange& range, const storage::Key& key);

// Splits a shard that crosses a boundary in Picture::places, or is too large.
std::optional<Order> SplitShard(Ledger* ledger, size_t shard);
// The same, but only if part of the shard has a named placement. Until it is split, the shard has
// the default rules, and a repair could take those rows out of their regions (SH-PLACE).
std::optional<Order> SplitAtPlacement(Ledger* ledger, size_t shard);
// Explains why a shard that is too large or too busy cannot be split. Otherwise returns "".
std::string WhyNotSplit(const Picture& picture, const Rules& rules, const ShardLoad& load);

// Merges the shard with its right neighbour, or first moves the neighbour one step towards the same
// nodes, as SH-MERGE requires. Returns nullopt if they should stay separate.
std::optional<Order> MergeWithNext(Ledger* ledger, size_t shard);

}  // namespace shardmaster

#endif  // SHARDMASTER_KERNEL_SIZES_H_
