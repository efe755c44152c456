// Databases and schemas.
//
// The schema public that a database starts with has no record. A flag of the database says whether
// it still exists.
#ifndef SQL_ENGINE_DEFINE_NAMESPACES_H_
#define SQL_ENGINE_DEFINE_NAMESPACES_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/engine/define/editor.h"

namespace sql::define {

// Applies ALTER SCHEMA, ALTER DATABASE or ALTER EXTENSION.
absl::Status AlterUnqualified(const syntax::AlterTable& written, Editor* editor);
absl::Status DropDatabase(const Object& database, Editor* editor);

// Like Editor::Edit() and Editor::Remove(), but also for the initial schema.
absl::StatusOr<Object*> EditObject(const Object& object, Editor* editor);
void RemoveObject(const Object& object, Editor* editor);

}  // namespace sql::define

#endif  // SQL_ENGINE_DEFINE_NAMESPACES_H_
