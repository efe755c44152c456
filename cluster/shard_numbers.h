// Numbers for new shards: each is given once, whoever asks, since it stands in a row of the first shard then.
#ifndef CLUSTER_SHARD_NUMBERS_H_
#define CLUSTER_SHARD_NUMBERS_H_

#include <vector>

#include "absl/status/status.h"
#include "cluster/directory.h"
#include "runtime/task.h"
#include "txn/gateway/transaction.h"

namespace cluster {

// Fills in the groups of `shards`, from above `used` on, and writes their rows.
runtime::Task<absl::Status> TakeShardNumbers(txn::Transaction* transaction, storage::GroupId used,
                                             std::vector<ShardRecord>* shards);

}  // namespace cluster

#endif  // CLUSTER_SHARD_NUMBERS_H_
