// Decide: computes the shard master's next orders from a picture of the cluster (SH-MASTER).
//
// It is stateless. Each order is one step, and the next picture shows the remaining work. A
// restarted master, or another node, can therefore continue at any point.
//
// Each shard gets at most one order, for one of these goals:
//
// Manual:      move replicas as an operator requested.
// Members:     keep every shard fully replicated, within its placement, spread over regions and
//              zones, and off dead or drained nodes.
// Sizes:       split large shards; merge small, idle neighbours.
// Leaders:     bring leaders to their clients and to each other; spread and split those of a busy
//              node; balance the idle ones by number.
// Parts:       finish a split for load, or undo it, as the picture says (splits/trials.h).
// Replicas:    bring replicas to their clients; balance the others by load.
//
// A step must gain more than a margin, so the orders stop under a steady load.
// tests/shardmaster/rest_test.cc checks this on random clusters.
#ifndef SHARDMASTER_KERNEL_DECIDE_H_
#define SHARDMASTER_KERNEL_DECIDE_H_

#include <cstddef>
#include <vector>

#include "shardmaster/kernel/order.h"
#include "shardmaster/kernel/picture.h"

namespace shardmaster {

std::vector<Order> Decide(const Picture& picture);

// Chooses the nodes for each of `count` new shards. The lists are empty if no node is alive.
std::vector<std::vector<runtime::NodeId>> PlaceNew(const Picture& picture, size_t count);

}  // namespace shardmaster

#endif  // SHARDMASTER_KERNEL_DECIDE_H_
