// Spreads shards over the shard loops of their nodes. All replicas of a shard use the loop with the
// same number.
//
// A shard weighs by its requests and its bytes. It changes its loop only if that clearly lowers the
// sum of the squares of the loops' weights, so a steady load comes to rest. Small and quiet shards
// stay together, because they then share their syncs. A shard that keeps its loop busy is split
// over the idle ones.
#ifndef SHARDMASTER_KERNEL_LOOPS_H_
#define SHARDMASTER_KERNEL_LOOPS_H_

#include <vector>

#include "shardmaster/kernel/ledger.h"
#include "shardmaster/kernel/order.h"

namespace shardmaster {

// Returns at most one new move or split for each node, and repeats the moves that are under way.
std::vector<Order> LevelLoops(Ledger* ledger);

}  // namespace shardmaster

#endif  // SHARDMASTER_KERNEL_LOOPS_H_
