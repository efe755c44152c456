// What the shards of a node tell its catalog about regions.
#ifndef SERVER_REGION_VIEW_H_
#define SERVER_REGION_VIEW_H_

#include <string>

#include "cluster/directory/shard_directory.h"
#include "sql/engine/catalog/leases/region_lease.h"

namespace server {

// Returns the view from `region`, for loop 0. `directory` must outlive it.
sql::RegionView ViewFromRegion(std::string region, cluster::ShardDirectory* directory);

}  // namespace server

#endif  // SERVER_REGION_VIEW_H_
