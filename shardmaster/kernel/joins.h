// Joins the shards of a team into one, so that their transactions commit with one entry (SH-JOIN).
//
// The largest shard takes the ranges of the others, one shard in a round. Those first move to its
// nodes. A join is ordered only if neither relief nor balancing would part its result.
#ifndef SHARDMASTER_KERNEL_JOINS_H_
#define SHARDMASTER_KERNEL_JOINS_H_

#include <vector>

#include "shardmaster/kernel/ledger.h"
#include "shardmaster/kernel/order.h"

namespace shardmaster {

// Returns the next steps for all teams, and marks the shards that are to be joined.
std::vector<Order> JoinTeams(Ledger* ledger);
// The same for the parts of splits that did not pay (splits/trials.h). They join under any load.
std::vector<Order> UndoSplits(Ledger* ledger);

}  // namespace shardmaster

#endif  // SHARDMASTER_KERNEL_JOINS_H_
