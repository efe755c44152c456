// CHECK constraints and foreign keys.
#ifndef SQL_ENGINE_DEFINE_TABLES_CONSTRAINTS_H_
#define SQL_ENGINE_DEFINE_TABLES_CONSTRAINTS_H_

#include "absl/status/status.h"
#include "sql/engine/define/editor.h"

namespace sql::define {

// Adds a constraint of any kind to a table, or a check to a domain.
absl::Status AddConstraint(const syntax::Constraint& written, Table* table, Editor* editor);
// Fails with 42804 unless the referencing columns can be compared with the referenced columns.
absl::Status CheckForeignKeyTypes(const Editor& editor, const Table& table, const ForeignKey& key);
// Whether a foreign key of the table has a column such as a timestamp that references a date.
bool ReferencesNarrowerType(const Editor& editor, const Table& table);

}  // namespace sql::define

#endif  // SQL_ENGINE_DEFINE_TABLES_CONSTRAINTS_H_
