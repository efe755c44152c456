// Applies DROP and TRUNCATE to the catalog. The stored rows are deleted later
// (sql/catalog/removals.h).
#ifndef SQL_SCHEMA_DROP_H_
#define SQL_SCHEMA_DROP_H_

#include "absl/status/status.h"
#include "sql/schema/notices.h"
#include "sql/schema/tables_editor.h"
#include "sql/syntax/schema_statement.h"

namespace sql {

absl::Status DropRelations(const syntax::Drop& written, TablesEditor* tables, Notices* notices);

// Replaces the tables' indexes with new, empty indexes. This is atomic for any number of rows.
absl::Status Truncate(const syntax::Truncate& written, TablesEditor* tables);

}  // namespace sql

#endif  // SQL_SCHEMA_DROP_H_
