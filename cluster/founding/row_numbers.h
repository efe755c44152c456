// Allocates numbers for new nodes and shards. A number is unique because it becomes part of a row
// key in the first shard.
#ifndef CLUSTER_FOUNDING_ROW_NUMBERS_H_
#define CLUSTER_FOUNDING_ROW_NUMBERS_H_

#include <cstdint>

#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "storage/key_space.h"
#include "txn/gateway/transaction.h"

namespace cluster {

// Returns the highest number among the rows of this kind, or `used` if that is higher. Locks keep
// other transactions from allocating the next number until this one ends.
runtime::Task<absl::StatusOr<uint64_t>> LastNumber(txn::Transaction* transaction,
                                                   storage::SystemRows rows, uint64_t used);

}  // namespace cluster

#endif  // CLUSTER_FOUNDING_ROW_NUMBERS_H_
