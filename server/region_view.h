// What the catalog and the shards of a node tell each other about regions.
#ifndef SERVER_REGION_VIEW_H_
#define SERVER_REGION_VIEW_H_

#include <string>

#include "cluster/directory/shard_directory.h"
#include "cluster/loops/shard_loops.h"
#include "runtime/tasks/task.h"
#include "sql/engine/catalog/leases/region_lease.h"
#include "sql/engine/catalog/leases/versioned_catalog.h"

namespace server {

// Returns the view from `region`, for loop 0. `directory` must outlive it.
sql::RegionView ViewFromRegion(std::string region, cluster::ShardDirectory* directory);

// Tells the shard loops which tables have local_reads, until it is cancelled. It runs on loop 0.
runtime::Task<void> PassOnLocalReads(sql::VersionedCatalog* catalogs, cluster::ShardLoops* loops);

}  // namespace server

#endif  // SERVER_REGION_VIEW_H_
