// Decides which shards to split, which ranges to divide, and which neighbours to merge.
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

// A shard that may be joined holds at most this many ranges, and times the bytes of a range.
inline constexpr size_t kShardRangesMax = 64;
inline constexpr uint64_t kFullRangesMax = 16;

// Whether a user has split a table of the shard, or has given some of its keys rules of their own.
bool HasWishes(const Picture& picture, const Picture::Shard& shard);
// The same for all keys of one table.
bool HasWishes(const Picture& picture, uint64_t table);
// SH-JOIN: whether the shard may collect ranges. The first shard may not, nor one that a user has
// split off or given rules of its own.
bool MayJoin(const Picture& picture, const Picture::Shard& shard);

// Returns a split that halves a shard with several ranges.
Order PartBeforeMove(const Ledger& ledger, size_t shard, const std::string& reason);
// Returns that split in place of an order that would copy the rows of a large shard.
std::optional<Order> KeepCopySmall(const Ledger& ledger, size_t shard, std::optional<Order> order);

// Splits a shard that crosses a boundary in Picture::places, or is too large. A shard that may be
// joined keeps both halves of a large range if it is in use, or has several ranges already.
std::optional<Order> SplitShard(Ledger* ledger, size_t shard);
// The same, but only if part of the shard has a named placement. Until it is split, the shard has
// the default rules, and a repair could take those rows out of their regions (SH-PLACE).
std::optional<Order> SplitAtPlacement(Ledger* ledger, size_t shard);
// Explains why a shard that is too large cannot be split. Otherwise returns "".
std::string WhyNotHalved(const Rules& rules, const ShardLoad& load);

// Merges the shard with one that begins where a range of it ends, or first moves the neighbour one
// step towards the same nodes, as SH-MERGE requires. Returns nullopt if they should stay separate.
std::optional<Order> MergeWithNext(Ledger* ledger, size_t shard);

}  // namespace shardmaster

#endif  // SHARDMASTER_KERNEL_SIZES_H_
