// Decides a shard's membership: adds missing replicas, removes surplus ones and balances load.
//
// Every step preserves a majority: a new replica catches up and votes before an old one is removed
// (SH-MOVE). Only a node that must change its role is removed first, because a replica keeps its
// role for life. No state is kept between steps; the next picture shows any unfinished move.
#ifndef SHARDMASTER_KERNEL_MEMBERS_H_
#define SHARDMASTER_KERNEL_MEMBERS_H_

#include <cstddef>
#include <map>
#include <optional>
#include <string>

#include "shardmaster/kernel/ledger.h"
#include "shardmaster/kernel/order.h"

namespace shardmaster {

// Picks the replica to remove from each shard that has a surplus, or will have one after a running
// copy. Call this first.
void FindSpares(Ledger* ledger);

// Returns the next step towards the members that the rules ask for (SH-PLACE).
// Marks the shard busy if it must get no other order.
std::optional<Order> RepairMembers(Ledger* ledger, size_t shard);
// RepairMembers() leaves a shard free if its leader is busy and it only moves a sound voter. This
// returns the next step of that move. Call it after the orders for relief.
std::optional<Order> EndLaterCopies(Ledger* ledger, size_t shard);

// The nodes of a shard's members, with their roles.
using Roles = std::map<runtime::NodeId, paxos::MemberRole>;
Roles RolesOf(const paxos::Configuration& configuration);

// Returns the next step that gives the shard these members. Returns nullopt if the move is complete
// or must wait.
std::optional<Order> StepTowards(Ledger* ledger, size_t shard, const Roles& target,
                                 const std::string& reason);

// Adds a voter on a node that has no member, unless the copy must wait. RepairMembers() later
// removes the surplus one.
std::optional<Order> CopyTo(Ledger* ledger, size_t shard, size_t node, std::string reason);

// Adds a voter or witness on a less loaded node, or in a region or zone where the shard has fewer.
// RepairMembers() later removes the surplus one. Returns nullopt if the gain would be within the
// margin. Read-only replicas stay where they are, because nothing tells when their copies end.
std::optional<Order> LevelReplicas(Ledger* ledger, size_t shard);
// Whether LevelReplicas() knows a better node for one of the members.
bool HasBetterSpot(const Ledger& ledger, size_t shard);

}  // namespace shardmaster

#endif  // SHARDMASTER_KERNEL_MEMBERS_H_
