// The parameter `buckets` of an index or a key (sql/engine/catalog/layout/buckets.h).
//
// The shard master gives each bucket a shard, so the parameter needs the right to place.
#ifndef SQL_ENGINE_DEFINE_TABLES_BUCKETING_H_
#define SQL_ENGINE_DEFINE_TABLES_BUCKETING_H_

#include <vector>

#include "absl/status/status.h"
#include "sql/engine/catalog/objects/table.h"
#include "sql/engine/define/editor.h"
#include "sql/engine/syntax/trees/schema_statement.h"

namespace sql::define {

// Applies the parameter to a new index, and removes it from `storage`.
absl::Status TakeBuckets(const Editor& editor, std::vector<syntax::StorageParameter>* storage,
                         Index* index);
// Fails with 0A000 if the index has buckets, and is not of a kind that can.
absl::Status CheckBucketsSuit(const Index& index);
// Fails with 0A000 if the primary index has buckets. `feature` needs the rows in key order.
absl::Status RefuseRowsInBuckets(const Table& table, const char* feature);

// The same as TakeBuckets() for ALTER INDEX ... SET or RESET. If the number changes, the index is
// built again. The attached indexes of partitions follow.
absl::Status AlterBuckets(std::vector<syntax::StorageParameter>* storage, bool resets, Index* index,
                          Table* table, Editor* editor);

}  // namespace sql::define

#endif  // SQL_ENGINE_DEFINE_TABLES_BUCKETING_H_
