// Decides which replica should lead each shard while no node is busy (SH-LEAD). For busy nodes, see
// relief.h. The functions that return an order are listed by priority.
#ifndef SHARDMASTER_KERNEL_LEADS_H_
#define SHARDMASTER_KERNEL_LEADS_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "shardmaster/kernel/ledger.h"
#include "shardmaster/kernel/order.h"

namespace shardmaster {

// Moves the leader off a drained node, or into the best zone or region that can lead (SH-PLACE).
std::optional<Order> PlaceLead(Ledger* ledger, size_t shard);
// Moves the leader to a node whose clients use the shard far more than those of its leader.
std::optional<Order> FollowClients(Ledger* ledger, size_t shard);
// Moves the leaders of shards that commit together to one node, where that suits their clients.
std::vector<Order> GatherTeams(Ledger* ledger);
// Moves the leader of an idle shard to a node that leads fewer shards.
std::optional<Order> LevelLead(Ledger* ledger, size_t shard);

// Adds a replica on the node that has run nearly all of the shard's transactions for a while, so
// that the leader can follow.
std::optional<Order> CopyToClients(Ledger* ledger, size_t shard);

// Whether the member could take over now, without taking the leader to a worse zone or region.
bool MayLead(const Ledger& ledger, size_t shard, const Ledger::Seat& seat);
// The same for a node, which may first need a replica.
bool MayLeadAt(const Ledger& ledger, size_t shard, size_t node);
// Enters a hand-over in the ledger, and returns its order.
Order HandOver(Ledger* ledger, size_t shard, const Ledger::Seat& to, std::string reason);

// Whether a leader at `node` would be nearly as good for the shard's clients as its present one.
bool SuitsAsWell(const Ledger& ledger, size_t shard, size_t node);

}  // namespace shardmaster

#endif  // SHARDMASTER_KERNEL_LEADS_H_
