// Relieves busy nodes (SH-LEAD). Nothing else spreads leaders that are in use, or splits a shard
// for its load: both make requests remote and commits two-phase.
//
// A busy node first gives away the leaders that lose least by moving. If all are too heavy, one is
// split, and a later round moves the part. After each step, the master waits for new measurements.
#ifndef SHARDMASTER_KERNEL_RELIEF_H_
#define SHARDMASTER_KERNEL_RELIEF_H_

#include <vector>

#include "shardmaster/kernel/ledger.h"
#include "shardmaster/kernel/order.h"

namespace shardmaster {

std::vector<Order> RelieveBusyNodes(Ledger* ledger);

}  // namespace shardmaster

#endif  // SHARDMASTER_KERNEL_RELIEF_H_
