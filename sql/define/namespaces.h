// Databases, schemas and extensions.
//
// The schema public that a database starts with has no record. A flag of the database says whether
// it still exists.
#ifndef SQL_DEFINE_NAMESPACES_H_
#define SQL_DEFINE_NAMESPACES_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/define/editor.h"

namespace sql::define {

absl::Status CheckSchemaNameFree(const Editor& editor, const std::string& name);
// Warns if clients could reach the initial database under this name until now.
absl::Status CheckDatabaseNameFree(const std::string& name, Editor* editor);
// Fails for the session's own database and the built-in ones. `verb` is "drop" or "rename".
absl::Status CheckDatabaseUnused(const Editor& editor, const Table& database, const char* verb);
absl::Status DropDatabase(const Table& database, Editor* editor);

// Like Editor::Edit() and Editor::Remove(), but also for the initial schema.
absl::StatusOr<Table*> EditObject(const Table& object, Editor* editor);
void RemoveObject(const Table& object, Editor* editor);

}  // namespace sql::define

#endif  // SQL_DEFINE_NAMESPACES_H_
