// Decides which shards count for a node's readiness, which /readyz shows.
//
// All nodes miss the same shards, so a load balancer may drop the whole cluster because of one. The
// owner of a table must not be able to bring that about.
#ifndef SERVER_READINESS_H_
#define SERVER_READINESS_H_

#include "cluster/directory.h"
#include "cluster/shard_table.h"
#include "sql/catalog/catalog.h"

namespace server {

// False for a shard that survives the loss of fewer nodes, zones or regions than the system shard,
// and for one that holds only a temporary or a dropped table. `catalog` may be outdated or empty.
bool CountsForReadiness(const cluster::Directory& known, const sql::Catalog& catalog,
                        const cluster::ShardRecord& shard);

}  // namespace server

#endif  // SERVER_READINESS_H_
