// Who is to be a member of a shard: what is missing, who is to go, and where load is to be levelled.
//
// Each step keeps a majority: a new replica comes, catches up and votes before an old one goes (SH-MOVE). Nothing is
// remembered between the steps; what is half done shows in the next picture.
#ifndef SHARDMASTER_KERNEL_MEMBERS_H_
#define SHARDMASTER_KERNEL_MEMBERS_H_

#include <cstddef>
#include <optional>
#include <vector>

#include "shardmaster/kernel/ledger.h"
#include "shardmaster/kernel/order.h"

namespace shardmaster {

// Of all shards that have a replica too many, or will have when it is copied: which is to go. To be called first.
void FindSpares(Ledger* ledger);

// What the shard needs to be as strong as it can be, in the places where it may be. Takes the shard for busy if it
// has to be left alone.
std::optional<Order> RepairMembers(Ledger* ledger, size_t shard);

// One step from the members that there are to those on `nodes`, as many or one more or less. None: it is done, or has to wait.
std::optional<Order> StepTowards(Ledger* ledger, size_t shard,
                                 const std::vector<runtime::NodeId>& nodes,
                                 const std::string& reason);

// A new replica on a node with less to do, or in a zone where the shard is not: RepairMembers() then removes the one
// that is too much. None if that would not bring them nearer to each other by more than a little.
std::optional<Order> LevelReplicas(Ledger* ledger, size_t shard);

}  // namespace shardmaster

#endif  // SHARDMASTER_KERNEL_MEMBERS_H_
