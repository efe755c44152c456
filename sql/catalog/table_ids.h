// Assigns ids to new tables. The id determines a table's initial shard (key_space.h).
#ifndef SQL_CATALOG_TABLE_IDS_H_
#define SQL_CATALOG_TABLE_IDS_H_

#include <cstdint>
#include <memory>

#include "absl/status/statusor.h"
#include "runtime/task.h"
#include "sql/catalog/catalog.h"

namespace txn {
class Gateway;
class ShardMap;
}  // namespace txn

namespace sql {

// Returns a part of the id space whose shard has the fewest tables, according to `map`.
uint32_t PartWithFewestTables(const Catalog& catalog, const txn::ShardMap& map);

// Allocates the next id in `part`. An id is never assigned twice.
runtime::Task<absl::StatusOr<TableId>> TakeTableId(txn::Gateway* gateway, uint32_t part);

}  // namespace sql

#endif  // SQL_CATALOG_TABLE_IDS_H_
