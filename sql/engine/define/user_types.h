// Enums, composite types, domains and ranges, and the row types of tables.
//
// Every column carries a copy of its type's definition, so a change of a type edits all its users.
#ifndef SQL_ENGINE_DEFINE_USER_TYPES_H_
#define SQL_ENGINE_DEFINE_USER_TYPES_H_

#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/engine/define/editor.h"
#include "sql/engine/types/type_definition.h"

namespace sql::define {

absl::StatusOr<Table*> CreateType(Table::Kind kind, const syntax::Name& name, Editor* editor);
// Derives the type that the object defines from its name, columns and checks.
Type DeriveType(const Table& object, std::vector<EnumLabel> labels);

// Whether a column of `object` has the type `type`, or a type that contains it.
bool HasColumnOfType(const Table& object, TableId type);
// Fails with 0A000 if a table stores values of the object's type, which cannot be converted.
absl::Status RefuseStoredValues(const Editor& editor, const Table& object);

// Rebuilds the types that the changed objects define, and updates every column that uses them.
absl::Status PropagateTypes(Editor* editor);

}  // namespace sql::define

#endif  // SQL_ENGINE_DEFINE_USER_TYPES_H_
