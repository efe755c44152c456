// The collations that users create, and those of columns.
#ifndef SQL_ENGINE_DEFINE_COLLATIONS_H_
#define SQL_ENGINE_DEFINE_COLLATIONS_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/engine/define/editor.h"
#include "sql/engine/syntax/trees/schema_statement.h"

namespace sql::define {

// Returns what COLLATE means for a column of the type.
absl::StatusOr<CollationPtr> CollationOfColumn(const Editor& editor, const syntax::Name& name,
                                               const Type& type);

// Finds a collation for ALTER, DROP or COMMENT. Fails for a built-in one.
absl::StatusOr<const Object*> ResolveCollation(const Editor& editor, const syntax::Name& name);
// Gives the database's collation to a string type that has none.
Type WithDatabaseCollation(const Editor& editor, Type type);
// Reads the options of CREATE DATABASE that concern the locale.
absl::StatusOr<DatabaseDefinition::Locale> LocaleOfDatabase(const syntax::CreateDatabase& written);

}  // namespace sql::define

#endif  // SQL_ENGINE_DEFINE_COLLATIONS_H_
