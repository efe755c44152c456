// Decides which replica should lead each shard.
#ifndef SHARDMASTER_KERNEL_LEADS_H_
#define SHARDMASTER_KERNEL_LEADS_H_

#include <cstddef>
#include <optional>

#include "shardmaster/kernel/ledger.h"
#include "shardmaster/kernel/order.h"

namespace shardmaster {

// Moves leadership off a drained node, into the preferred zone, or to a less loaded node. Returns
// nullopt if the current leader is good enough.
std::optional<Order> LevelLead(Ledger* ledger, size_t shard);
// Splits the shard so that a part can move, when every whole shard is too heavy to improve the
// balance of leaders. Returns nullopt if that would not help or the shard has too few requests.
std::optional<Order> SplitToLevel(Ledger* ledger, size_t shard);

}  // namespace shardmaster

#endif  // SHARDMASTER_KERNEL_LEADS_H_
