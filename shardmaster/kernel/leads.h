// Who is to lead a shard.
#ifndef SHARDMASTER_KERNEL_LEADS_H_
#define SHARDMASTER_KERNEL_LEADS_H_

#include <cstddef>
#include <optional>

#include "shardmaster/kernel/ledger.h"
#include "shardmaster/kernel/order.h"

namespace shardmaster {

// Away from a node that is drained, into the zone that is wanted, and to a node that leads less. None: it is as it
// should be, or nearly so.
std::optional<Order> LevelLead(Ledger* ledger, size_t shard);
// Where no lead can be moved to make nodes more level, since all are too heavy: a part of this one could. None: it could
// not, or it has too few requests to be cut for that.
std::optional<Order> SplitToLevel(Ledger* ledger, size_t shard);

}  // namespace shardmaster

#endif  // SHARDMASTER_KERNEL_LEADS_H_
