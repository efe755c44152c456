// Applies ALTER TABLE to a table definition.
//
// An action that must scan all rows (a new key, NOT NULL, CHECK) takes two steps. The first adds
// the constraint, so that new writes obey it, and records it in Table::pending. After the scan of
// the existing rows (row_work.h), Finish() finalizes the change or TakeBack() rolls it back.
// Irreversible actions are deferred to the second step.
#ifndef SQL_SCHEMA_ALTER_TABLE_H_
#define SQL_SCHEMA_ALTER_TABLE_H_

#include <cstdint>

#include "absl/status/status.h"
#include "sql/catalog/table.h"
#include "sql/expression/evaluate.h"
#include "sql/schema/notices.h"
#include "sql/schema/tables_editor.h"
#include "sql/syntax/schema_statement.h"

namespace sql {

class TableAlteration {
 public:
  // `claim` is recorded in Table::pending. `written` and `session` must outlive this object.
  TableAlteration(const syntax::AlterTable* written, const SessionFacts* session, uint64_t claim)
      : written_(*written), session_(*session), claim_(claim) {}

  // Begin() applies all actions, unless the statement needs a scan. In that case, End() applies the
  // remaining actions after Finish().
  absl::Status Begin(TableId id, TablesEditor* tables, Notices* notices) const;
  absl::Status End(TableId id, TablesEditor* tables, Notices* notices) const;

 private:
  const syntax::AlterTable& written_;
  const SessionFacts& session_;
  const uint64_t claim_;
};

// Finalizes the pending change. All rows must be known to satisfy it.
void Finish(Table* table);
void TakeBack(Table* table);

}  // namespace sql

#endif  // SQL_SCHEMA_ALTER_TABLE_H_
