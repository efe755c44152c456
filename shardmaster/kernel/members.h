// Decides a shard's membership: adds missing replicas, removes surplus ones and balances load.
//
// Every step preserves a majority: a new replica catches up and votes before an old one is removed
// (SH-MOVE). No state is kept between steps; the next picture shows any unfinished move.
#ifndef SHARDMASTER_KERNEL_MEMBERS_H_
#define SHARDMASTER_KERNEL_MEMBERS_H_

#include <cstddef>
#include <optional>
#include <vector>

#include "shardmaster/kernel/ledger.h"
#include "shardmaster/kernel/order.h"

namespace shardmaster {

// Picks the replica to remove from each shard that has a surplus, or will have one after a running
// copy. Call this first.
void FindSpares(Ledger* ledger);

// Returns the next step towards full replication in the allowed zones. Marks the shard busy if it
// must get no other order.
std::optional<Order> RepairMembers(Ledger* ledger, size_t shard);

// Returns the next step that moves the shard's replicas to `nodes`, whose count may differ by one.
// Returns nullopt if the move is complete or must wait.
std::optional<Order> StepTowards(Ledger* ledger, size_t shard,
                                 const std::vector<runtime::NodeId>& nodes,
                                 const std::string& reason);

// Adds a replica on the node that has run nearly all of the shard's transactions for a while, so
// that the leader can follow. RepairMembers() later removes the surplus one.
std::optional<Order> CopyToClients(Ledger* ledger, size_t shard);

// Adds a replica on a less loaded node or in a zone that the shard lacks. RepairMembers() later
// removes the surplus one. Returns nullopt if the gain would be within the margin.
std::optional<Order> LevelReplicas(Ledger* ledger, size_t shard);

}  // namespace shardmaster

#endif  // SHARDMASTER_KERNEL_MEMBERS_H_
