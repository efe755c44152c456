// Numbers of new nodes and shards: each is given once, whoever asks, since it stands in the key of a row of the first shard
// then.
#ifndef CLUSTER_ROW_NUMBERS_H_
#define CLUSTER_ROW_NUMBERS_H_

#include <cstdint>

#include "absl/status/statusor.h"
#include "runtime/task.h"
#include "sql/catalog/key_space.h"
#include "txn/gateway/transaction.h"

namespace cluster {

// The highest number in the rows of this kind, or `used` if that is higher. Nobody else learns it before the transaction has
// ended, and so whether it has written the next one.
runtime::Task<absl::StatusOr<uint64_t>> LastNumber(txn::Transaction* transaction,
                                                   sql::SystemRows rows, uint64_t used);

}  // namespace cluster

#endif  // CLUSTER_ROW_NUMBERS_H_
