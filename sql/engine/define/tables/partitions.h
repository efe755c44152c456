// Partition keys and bounds: PARTITION BY, PARTITION OF, ATTACH PARTITION and DETACH PARTITION.
// inherited_parts.h has what a partition takes over from its parent.
#ifndef SQL_ENGINE_DEFINE_TABLES_PARTITIONS_H_
#define SQL_ENGINE_DEFINE_TABLES_PARTITIONS_H_

#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/engine/define/editor.h"
#include "sql/engine/syntax/trees/schema_statement.h"

namespace sql::define {

std::vector<const Table*> PartitionsOf(const Editor& editor, const Table& table);
// Returns `table` and the partitions at all levels below it. Parents precede their partitions.
std::vector<const Table*> TreeOf(const Editor& editor, const Table& table);
// Returns null unless the table is a partition.
const Table* ParentOf(const Editor& editor, const Table& table);

// Whether the table's own partition key is or reads the column.
bool IsInPartitionKey(const Table& table, const Column& column);
// Fails with 0A000 if the index is unique and could miss a duplicate in another partition. A key
// across partitions misses none, but not every index can be one.
absl::Status CheckCoversPartitionKey(const Table& table, const Index& index, bool primary);

// The new table has its columns, but no index yet.
absl::Status DefinePartitionKey(const syntax::PartitionKey& written, Table* table, Editor* editor);
// Makes the new table a partition, with its parent's columns.
absl::Status BeginPartition(const syntax::CreateTable& written, Table* table, Editor* editor);
// Gives a table a bound that no partition of `parent` has, and has the default partition checked.
void JoinPartitions(const Table& parent, PartitionBound bound, Table* table, Editor* editor);
// The work of DETACH PARTITION.
void LeavePartitions(const Table& parent, Table* partition, Editor* editor);

// Gives the bounds the present definitions of their types, such as the new name of an enum's label.
absl::Status UpdateBounds(Editor* editor);

}  // namespace sql::define

#endif  // SQL_ENGINE_DEFINE_TABLES_PARTITIONS_H_
