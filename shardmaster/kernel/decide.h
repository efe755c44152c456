// Decide: computes the shard master's next orders from a picture of the cluster (SH-MASTER).
//
// It is stateless. Each order is one step, and the next picture shows the remaining work. A
// restarted master, or another node, can therefore continue at any point.
//
// Each shard gets at most one order, for one of these goals:
//
// Manual:      move replicas as an operator requested.
// Members:     keep every shard fully replicated, spread over zones, and off dead or drained nodes.
// Sizes:       split large or busy shards; merge small, idle neighbours.
// Leaders:     balance leaders by load; split a shard if all are too heavy to move.
// Replicas:    balance replicas by load.
//
// A step must improve the balance by more than a margin, so the orders stop under a steady load.
// tests/shardmaster/decide_test.cc checks this on random pictures.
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
