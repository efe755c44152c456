// What ALTER TABLE can do to a table: a function for each action. Errors have PostgreSQL's words.
#ifndef SQL_SCHEMA_TABLE_EDITS_H_
#define SQL_SCHEMA_TABLE_EDITS_H_

#include <cstddef>

#include "absl/status/status.h"
#include "sql/catalog/table.h"
#include "sql/expression/evaluate.h"
#include "sql/schema/notices.h"
#include "sql/schema/tables_editor.h"
#include "sql/syntax/statement.h"

namespace sql {

// What every edit gets.
struct TableEdit {
  Table* table = nullptr;
  TablesEditor* tables = nullptr;  // Not to be edited meanwhile.
  const SessionFacts* session = nullptr;
  Notices* notices = nullptr;
  int position = -1;  // Of the statement's table.
};

// --- Those that may leave something pending ---

absl::Status Apply(const syntax::AlterTable::AddColumn& action, const TableEdit& edit);
absl::Status Apply(const syntax::AlterTable::AddConstraint& action, const TableEdit& edit);
absl::Status Apply(const syntax::AlterTable::SetNotNull& action, const TableEdit& edit);

// --- Those that are done at once ---

absl::Status Apply(const syntax::AlterTable::DropColumn& action, const TableEdit& edit);
absl::Status Apply(const syntax::AlterTable::SetDefault& action, const TableEdit& edit);
absl::Status Apply(const syntax::AlterTable::DropConstraint& action, const TableEdit& edit);
absl::Status Apply(const syntax::AlterTable::RenameColumn& action, const TableEdit& edit);
absl::Status Apply(const syntax::AlterTable::RenameTable& action, const TableEdit& edit);
absl::Status Apply(const syntax::AlterTable::SetStorage& action, const TableEdit& edit);
absl::Status Apply(const syntax::AlterTable::SetGenerated& action, const TableEdit& edit);
absl::Status Apply(const syntax::AlterTable::DropIdentity& action, const TableEdit& edit);

// Takes a column out that no index has any more.
void EraseColumn(size_t position, Table* table);

}  // namespace sql

#endif  // SQL_SCHEMA_TABLE_EDITS_H_
