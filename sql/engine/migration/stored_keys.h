// Compares the stored keys of an index with those that this node makes from the same values.
//
// Concurrency: the loop of the gateway. It reads one snapshot, and takes no locks.
#ifndef SQL_ENGINE_MIGRATION_STORED_KEYS_H_
#define SQL_ENGINE_MIGRATION_STORED_KEYS_H_

#include <cstddef>
#include <limits>

#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/catalog/catalog.h"
#include "txn/gateway/gateway.h"

namespace sql {

// It reads the first `keys_max` keys of the index's range. The index must not be inverted.
runtime::Task<absl::StatusOr<bool>> MakesSameKeys(
    txn::Gateway* gateway, const Catalog* catalog, const Table* table, const Index* index,
    size_t keys_max = std::numeric_limits<size_t>::max());

}  // namespace sql

#endif  // SQL_ENGINE_MIGRATION_STORED_KEYS_H_
