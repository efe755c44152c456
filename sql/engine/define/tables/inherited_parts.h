// What a partition takes over from its parent: columns, checks, indexes, foreign keys and triggers.
//
// A partition has a copy of each. Indexes and foreign keys have names of their own, and name their
// originals. The other copies have the names of their originals.
#ifndef SQL_ENGINE_DEFINE_TABLES_INHERITED_PARTS_H_
#define SQL_ENGINE_DEFINE_TABLES_INHERITED_PARTS_H_

#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "sql/engine/define/editor.h"
#include "sql/engine/syntax/trees/schema_statement.h"

namespace sql::define {

// Fails with 42804 unless `table` has exactly the columns of `parent`, and all its checks.
absl::Status CheckFitsParent(const Editor& editor, const Table& parent, const Table& table);
// The same, but `table` may have more columns.
absl::Status CheckHasPartsOfParent(const Editor& editor, const Table& parent, const Table& table);
// Fails unless the table's column of the same name has the type and collation of `original`.
absl::Status CheckTypeInChild(const Column& original, const Table& table);

// These give a new or newly attached partition what it lacks, and pass that on to the partitions
// below it. An equal index or foreign key that it has becomes the copy.
absl::Status InheritColumns(const Table& parent, Table* partition, Editor* editor);
absl::Status InheritPrimaryKey(const Table& parent, Table* partition, Editor* editor);
absl::Status InheritConstraints(const Table& parent, Table* partition, Editor* editor);

// Gives all partitions a copy of the table's new index. With `only`, the index is instead invalid
// until each partition has attached one.
absl::Status PassOnIndex(const std::string& name, bool only, Table* table, Editor* editor);
// ALTER INDEX ... ATTACH PARTITION.
absl::Status AttachIndex(const std::string& name, const syntax::Name& attached, Table* table,
                         Editor* editor);
// Follows the renaming of one of the table's indexes or foreign keys.
void RenameOriginal(const Table& table, bool is_index, const std::string& from,
                    const std::string& to, Editor* editor);

// Runs an action of ALTER TABLE on a partitioned table or a partition. It refuses what would make
// a partition differ from its parent. `apply` runs the action on one table.
absl::Status AlterInTree(const syntax::AlterTable::Action& action, bool only, Table* table,
                         Editor* editor, absl::FunctionRef<absl::Status(Table*)> apply);

}  // namespace sql::define

#endif  // SQL_ENGINE_DEFINE_TABLES_INHERITED_PARTS_H_
