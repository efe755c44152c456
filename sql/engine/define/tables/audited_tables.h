// The storage parameter audit (docs/operate/audit.md). Only a superuser changes it. All tables of a
// partition tree have the same value, so a statement need only look at the tables that it names.
#ifndef SQL_ENGINE_DEFINE_TABLES_AUDITED_TABLES_H_
#define SQL_ENGINE_DEFINE_TABLES_AUDITED_TABLES_H_

#include <vector>

#include "absl/status/status.h"
#include "sql/engine/define/editor.h"

namespace sql::define {

inline constexpr char kAuditParameter[] = "audit";

// Applies the parameter, if `written` has it.
absl::Status SetAudit(const std::vector<syntax::StorageParameter>& written, Table* table,
                      Editor* editor);
absl::Status ChangeAudit(Table::Audit audit, Table* table, Editor* editor);

// Fails if the table would be audited less as a partition of `parent`.
absl::Status CheckAuditOfAttached(const Table& parent, const Table& table);
// Gives the value to the table and to all partitions below it, without any check.
void SpreadAudit(Table::Audit audit, Table* table, Editor* editor);

}  // namespace sql::define

#endif  // SQL_ENGINE_DEFINE_TABLES_AUDITED_TABLES_H_
