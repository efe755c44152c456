// The actions of ALTER TABLE, with one function for each. Error messages follow PostgreSQL.
#ifndef SQL_SCHEMA_TABLE_EDITS_H_
#define SQL_SCHEMA_TABLE_EDITS_H_

#include <cstddef>

#include "absl/status/status.h"
#include "sql/catalog/table.h"
#include "sql/expression/evaluate.h"
#include "sql/schema/notices.h"
#include "sql/schema/tables_editor.h"
#include "sql/syntax/schema_statement.h"

namespace sql {

// The context that is passed to every action.
struct TableEdit {
  Table* table = nullptr;
  TablesEditor* tables = nullptr;  // Must not be modified during the action.
  const SessionFacts* session = nullptr;
  Notices* notices = nullptr;
  int position = -1;  // The position of the table's name in the statement.
};

// --- Actions that may leave a pending change ---

absl::Status Apply(const syntax::AlterTable::AddColumn& action, const TableEdit& edit);
absl::Status Apply(const syntax::AlterTable::AddConstraint& action, const TableEdit& edit);
absl::Status Apply(const syntax::AlterTable::SetNotNull& action, const TableEdit& edit);

// --- Actions that complete immediately ---

absl::Status Apply(const syntax::AlterTable::DropColumn& action, const TableEdit& edit);
absl::Status Apply(const syntax::AlterTable::SetDefault& action, const TableEdit& edit);
absl::Status Apply(const syntax::AlterTable::DropConstraint& action, const TableEdit& edit);
absl::Status Apply(const syntax::AlterTable::RenameColumn& action, const TableEdit& edit);
absl::Status Apply(const syntax::AlterTable::RenameTable& action, const TableEdit& edit);
absl::Status Apply(const syntax::AlterTable::SetStorage& action, const TableEdit& edit);
absl::Status Apply(const syntax::AlterTable::SetGenerated& action, const TableEdit& edit);
absl::Status Apply(const syntax::AlterTable::DropIdentity& action, const TableEdit& edit);

// Removes a column. No index may still refer to it.
void EraseColumn(size_t position, Table* table);

}  // namespace sql

#endif  // SQL_SCHEMA_TABLE_EDITS_H_
