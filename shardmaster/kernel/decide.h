// Decide: what the shard master wants done next (SH-MASTER): a picture in, orders out.
//
// Remembers nothing: each order is one step, and what is missing then shows in the next picture. So a master can
// begin anew after each crash, and another one can go on.
//
// At most one order for each shard:
//   by hand     replicas go where people wanted them
//   members     every shard has its replicas, spread over zones, none on a node that is gone or drained
//   sizes       what is too large or too busy is split; small and idle neighbours become one
//   leads       are levelled by load; where each is too heavy to be moved, one is split for that
//   replicas    are levelled by load
//
// Rest:        a step is taken only if it makes things better by more than a margin, so under a steady load the
//              orders end (tests/shardmaster/decide_test.cc follows them on drawn pictures).
#ifndef SHARDMASTER_KERNEL_DECIDE_H_
#define SHARDMASTER_KERNEL_DECIDE_H_

#include <cstddef>
#include <vector>

#include "shardmaster/kernel/order.h"
#include "shardmaster/kernel/picture.h"

namespace shardmaster {

std::vector<Order> Decide(const Picture& picture);

// On which nodes `count` new shards are to begin. None of a shard if no node is alive.
std::vector<std::vector<runtime::NodeId>> PlaceNew(const Picture& picture, size_t count);

}  // namespace shardmaster

#endif  // SHARDMASTER_KERNEL_DECIDE_H_
