// Resolves the names of objects, and generates names as PostgreSQL does.
#ifndef SQL_ENGINE_DEFINE_NAMES_H_
#define SQL_ENGINE_DEFINE_NAMES_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/engine/define/editor.h"

namespace sql::define {

// --- Existing objects ---

syntax::ObjectKind KindOf(const Object& object);
// Returns the name as stored SQL text has it: public."Orders".
std::string QualifiedName(const Object& object);
// Returns a phrase for messages: column "a" of relation "t".
std::string OfRelation(const char* part, const std::string& name, const Table& table);

// Whether objects of this kind are relations, indexes or types.
bool IsInSchema(syntax::ObjectKind kind);
// Finds a schema, a database or an extension. Fails if there is none.
absl::StatusOr<const Object*> ResolveUnqualified(const Editor& editor, syntax::ObjectKind kind,
                                                 const std::string& name);
// The same for any kind for which IsInSchema() does not hold, which includes collations.
absl::StatusOr<const Object*> ResolvePlain(const Editor& editor, syntax::ObjectKind kind,
                                           const syntax::Name& name);
// Finds an object among those that share their names with `kind`, for which IsInSchema() holds.
// Fails if there is none. The object may be of another kind.
absl::StatusOr<CatalogObject> Resolve(const Editor& editor, syntax::ObjectKind kind,
                                      const syntax::Name& name);
// Fails with 42809 if the object is of another kind.
absl::Status CheckKind(const CatalogObject& object, syntax::ObjectKind kind);
// Fails with 42501 for a system view or a system schema.
absl::Status RefuseSystemObject(const Object& object);
// Combines the three functions above.
absl::StatusOr<const Table*> Require(const Editor& editor, syntax::ObjectKind kind,
                                     const syntax::Name& name);

// --- New objects ---

// Returns the schema for a new object. Creates the temporary schema on its first use. If
// `checked` is set, the user needs CREATE on the schema.
absl::StatusOr<std::string> CreationSchema(const syntax::Name& name, bool temporary, Editor* editor,
                                           bool checked = true);
// For a kind that has a name space of its own. `schema` is empty if its objects have none.
absl::Status CheckNameFree(const Editor& editor, Object::Kind kind, const std::string& schema,
                           const std::string& name);
absl::Status CheckRelationNameFree(const Editor& editor, const std::string& schema,
                                   const std::string& name);
absl::Status CheckTypeNameFree(const Editor& editor, const std::string& schema,
                               const std::string& name);

struct NewRelation {
  Table::Kind kind;
  bool temporary = false;
  bool if_not_exists = false;
  bool own_shards = false;
};
// Returns null if IF NOT EXISTS skips the statement.
absl::StatusOr<Table*> CreateRelation(const syntax::Name& name, const NewRelation& options,
                                      Editor* editor);

bool HasConstraint(const Table& table, const std::string& name);
absl::Status CheckConstraintNameFree(const Table& table, const std::string& name);

// Generates a name that no relation of the schema and no constraint of the table has. Table t,
// columns a and b and the label "idx" give "t_a_b_idx". The name is truncated to 63 bytes, and a
// number is appended if it is taken.
std::string MakeName(const Editor& editor, const Table& table,
                     const std::vector<std::string>& columns, const std::string& label);

}  // namespace sql::define

#endif  // SQL_ENGINE_DEFINE_NAMES_H_
