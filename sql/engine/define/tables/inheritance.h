// INHERITS, and ALTER TABLE with INHERIT and NO INHERIT: what a child takes over from its parents.
// alter_descendants.h keeps that true when a parent changes.
#ifndef SQL_ENGINE_DEFINE_TABLES_INHERITANCE_H_
#define SQL_ENGINE_DEFINE_TABLES_INHERITANCE_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/engine/define/editor.h"
#include "sql/engine/syntax/trees/schema_statement.h"

namespace sql::define {

// These two include the temporary tables of all sessions.
std::vector<TableId> ChildIdsOf(const Editor& editor, TableId table);
std::vector<TableId> DescendantIdsOf(const Editor& editor, TableId table);

// Gives a new table its parents, and merges their columns with those that it has. Its generation
// expressions must still be text.
absl::Status InheritFromParents(const syntax::CreateTable& written, Table* table, Editor* editor);
absl::Status InheritChecksOfParents(Table* table, Editor* editor);

// These return a child's copy of a part of its parent. A column's generation expression is text.
absl::StatusOr<Column> ColumnForChild(const Editor& editor, const Table& parent,
                                      const Column& original);
absl::StatusOr<Check> CheckForChild(const Editor& editor, const Table& parent,
                                    const Check& original, const Table& child);
// Adds a check. If it or the table's equal check of that name is inherited, the two become one.
absl::Status AddOrMergeCheck(Check check, Table* table, Editor* editor);

// Fails if the statement has left a child without a column of its parent, or has interleaved it.
absl::Status CheckChangedChildren(Editor* editor);

}  // namespace sql::define

#endif  // SQL_ENGINE_DEFINE_TABLES_INHERITANCE_H_
