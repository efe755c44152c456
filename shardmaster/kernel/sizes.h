// Where shards begin and end: which are to be split, and which neighbours to become one.
//
// Busy:        a split for load costs something: transactions then have to commit in two shards. So it is made only where the
//              load cannot be levelled without: while a shard is more than a quarter of what a node leads.
// What was split is not merged soon: two halves have half of the bytes and of the requests each, and are merged only
// when together they have far less than what a shard is split for.
#ifndef SHARDMASTER_KERNEL_SIZES_H_
#define SHARDMASTER_KERNEL_SIZES_H_

#include <cstddef>
#include <optional>
#include <string>

#include "shardmaster/kernel/ledger.h"
#include "shardmaster/kernel/order.h"

namespace shardmaster {

// Where a place with rules of its own begins or ends (Picture::places), where it is too large, or where it is too busy.
std::optional<Order> SplitShard(Ledger* ledger, size_t shard);
// Why a shard that is too large or too busy cannot be split. Empty: it is neither, or can be.
std::string WhyNotSplit(const Picture& picture, const Rules& rules, const ShardLoad& load);

// The shard with the one after it: a merge, or a step of the second one towards the members of the first, which a merge
// asks for (SH-MERGE). None: they are to stay apart.
std::optional<Order> MergeWithNext(Ledger* ledger, size_t shard);

}  // namespace shardmaster

#endif  // SHARDMASTER_KERNEL_SIZES_H_
