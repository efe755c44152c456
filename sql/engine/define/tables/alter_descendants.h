// ALTER TABLE on a table that inherits or has children. Afterwards, each child still has the
// columns and checks of its parents.
#ifndef SQL_ENGINE_DEFINE_TABLES_ALTER_DESCENDANTS_H_
#define SQL_ENGINE_DEFINE_TABLES_ALTER_DESCENDANTS_H_

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "sql/engine/define/editor.h"
#include "sql/engine/syntax/trees/schema_statement.h"

namespace sql::define {

// Runs an action on the table, and on the descendants that it concerns. The user must own those.
// `apply` runs the action on one table.
absl::Status AlterWithDescendants(const syntax::AlterTable::Action& action, bool only, Table* table,
                                  Editor* editor, absl::FunctionRef<absl::Status(Table*)> apply);

// Fails with 42501 if the action changes columns or checks of a partition that the user does not
// own.
absl::Status RequirePartitionOwners(const syntax::AlterTable::Action& action, const Table& table,
                                    const Editor& editor);

}  // namespace sql::define

#endif  // SQL_ENGINE_DEFINE_TABLES_ALTER_DESCENDANTS_H_
