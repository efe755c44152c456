// WITH (interleave_in = ...) on tables and indexes. The manual is docs/develop/placements.md.
//
// A table that is interleaved in a partitioned table *follows* it. It has the same partition key,
// and for each of the parent's partitions one with the same bound, which is interleaved in that
// partition. It also has a foreign key to the parent with ON UPDATE CASCADE, its *parent key*,
// which moves its rows with their parent row (SC-FAMILY). The functions here keep both true.
#ifndef SQL_ENGINE_DEFINE_TABLES_INTERLEAVING_H_
#define SQL_ENGINE_DEFINE_TABLES_INTERLEAVING_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "sql/engine/define/editor.h"

namespace sql::define {

std::vector<const Table*> InterleavedIn(const Editor& editor, TableId table);

// The two steps for a new table: when it has its primary key, and when it has all constraints. The
// second does nothing unless the parent is partitioned.
absl::Status InterleaveTable(const Editor& editor, const std::string& parent_name, Table* table);
absl::Status FollowParent(Table* table, Editor* editor);
// The new index has its columns. `ancestor_name` is the table's parent, or a table above that.
absl::Status InterleaveIndex(const Editor& editor, const std::string& ancestor_name,
                             const Table& table, Index* index);

// Call these after a partition was created or attached, and after one was detached from `parent`.
// They do the same to the tables that follow its partitioned table.
absl::Status AddFollowingPartitions(const Table& partition, Editor* editor);
void DetachFollowingPartitions(const Table& parent, const Table& partition, Editor* editor);
// Fails with 42809 if the table follows another, so that its partitions cannot change alone.
absl::Status CheckPartitionsMayChange(const Editor& editor, const Table& table);

// Whether `key` leads from the start of the primary key of `table` to the table that it follows.
// Such a key never joins rows of partitions that are not interleaved in each other.
bool ReferencesFollowedTable(const Editor& editor, const Table& table, const ForeignKey& key);
// Fails with 2BP01 if the statement has dropped a parent key or a following partition by itself.
absl::Status CheckFollowers(Editor* editor);

}  // namespace sql::define

#endif  // SQL_ENGINE_DEFINE_TABLES_INTERLEAVING_H_
