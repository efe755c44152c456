// Allocates unique numbers for new shards by writing rows in the first shard.
#ifndef CLUSTER_FOUNDING_SHARD_NUMBERS_H_
#define CLUSTER_FOUNDING_SHARD_NUMBERS_H_

#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "cluster/directory/directory.h"
#include "cluster/records.pb.h"
#include "runtime/tasks/task.h"
#include "txn/gateway/transaction.h"

namespace cluster {

// Assigns group numbers above `used` to `shards`, and writes their rows. They keep `origin`.
runtime::Task<absl::Status> TakeShardNumbers(
    txn::Transaction* transaction, storage::GroupId used, std::vector<ShardRecord>* shards,
    std::optional<isochron::server::ShardOrigin> origin = {});

}  // namespace cluster

#endif  // CLUSTER_FOUNDING_SHARD_NUMBERS_H_
