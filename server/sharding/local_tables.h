// Tells a node's leaders and gateways which tables have local reads (TX-LOCAL-READS): those with
// the parameter local_reads, and those that the shard master has chosen (SH-COMMON).
#ifndef SERVER_SHARDING_LOCAL_TABLES_H_
#define SERVER_SHARDING_LOCAL_TABLES_H_

#include <vector>

#include "cluster/loops/shard_loops.h"
#include "runtime/tasks/task.h"
#include "shardmaster/master.h"
#include "sql/engine/catalog/leases/versioned_catalog.h"

namespace server {

// Runs on loop 0, until it is cancelled. All arguments must live that long.
runtime::Task<void> PassOnLocalReads(sql::VersionedCatalog* catalogs,
                                     const shardmaster::ShardMaster* master,
                                     cluster::ShardLoops* loops,
                                     std::vector<shardmaster::ClientGateway> clients);

}  // namespace server

#endif  // SERVER_SHARDING_LOCAL_TABLES_H_
