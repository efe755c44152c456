// Parses the storage parameters that split and place a table.
#ifndef SQL_ENGINE_DEFINE_PLACEMENTS_STORAGE_PARAMETERS_H_
#define SQL_ENGINE_DEFINE_PLACEMENTS_STORAGE_PARAMETERS_H_

#include <vector>

#include "absl/status/statusor.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/define/placements/table_placement.h"
#include "sql/engine/syntax/trees/schema_statement.h"
#include "storage/key_range.h"

namespace sql {

// Stores a shard placement parameter in `placement`. Returns false for any other parameter.
absl::StatusOr<bool> ReadPlacement(const syntax::StorageParameter& parameter,
                                   TablePlacement* placement);

// Returns the key ranges that Table::split_at divides the table into: "(1000), (2000)" gives three,
// and an empty split_at gives none. Fails with 22023 if a split point is not a valid prefix of the
// primary key.
absl::StatusOr<std::vector<storage::KeyRange>> SplitRanges(const Catalog& catalog,
                                                           const Table& table);

}  // namespace sql

#endif  // SQL_ENGINE_DEFINE_PLACEMENTS_STORAGE_PARAMETERS_H_
