// Finds catalog objects by name, with PostgreSQL's error for each kind that is missing.
#ifndef SQL_EXPRESSION_OBJECT_LOOKUP_H_
#define SQL_EXPRESSION_OBJECT_LOOKUP_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/catalog/oids.h"
#include "sql/expression/evaluate.h"
#include "sql/syntax/expression.h"
#include "sql/types/type.h"

namespace sql {

// Checks the length of [[database.]schema.]name, and that the database is the session's (0A000).
absl::Status CheckQualifiedName(const syntax::Name& name, const SessionFacts& session);

// A table or an index. 42P01, 3F000
absl::StatusOr<CatalogObject> RequireRelation(const syntax::Name& name,
                                              const SessionFacts& session);
absl::Status RequireSchema(absl::string_view name);                                 // 3F000
absl::Status RequireDatabase(absl::string_view name, const SessionFacts& session);  // 3D000
absl::Status RequireRole(const std::string& name, const SessionFacts& session);     // 42704

// Without its modifier. 0A000: it is a type of PostgreSQL that Isochron lacks. 42704: it is unknown.
absl::StatusOr<Type> RequireType(const syntax::TypeName& name);
// The same from text, such as "character varying(10)[]". 42601: it is not a type name.
absl::StatusOr<Type> ParseTypeName(absl::string_view text);

// Whether the function with this name reads SessionFacts::roles_and_comments().
bool NeedsRolesOrComments(absl::string_view function);

}  // namespace sql

#endif  // SQL_EXPRESSION_OBJECT_LOOKUP_H_
