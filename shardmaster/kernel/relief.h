// Relieves busy nodes (SH-LEAD). Nothing else spreads leaders that are in use, or splits a shard
// for its load: both make requests remote and commits two-phase.
//
// A busy node first gives away the leaders that lose least by moving. If all are too heavy, one is
// split into parts for the nodes with room, if that pays (splits/load_splits.h). After each step,
// the master waits for new measurements.
#ifndef SHARDMASTER_KERNEL_RELIEF_H_
#define SHARDMASTER_KERNEL_RELIEF_H_

#include <cstddef>
#include <string>
#include <vector>

#include "shardmaster/kernel/ledger.h"
#include "shardmaster/kernel/order.h"

namespace shardmaster {

std::vector<Order> RelieveBusyNodes(Ledger* ledger);

// Explains why no split helps a shard that is hot, or that keeps its node busy. Otherwise returns
// "".
std::string WhyNotRelieved(const Ledger& ledger, size_t shard);

}  // namespace shardmaster

#endif  // SHARDMASTER_KERNEL_RELIEF_H_
