// Finds catalog objects by name, with PostgreSQL's error for each kind that is missing.
#ifndef SQL_ENGINE_EXPRESSION_FUNCTIONS_OBJECTS_OBJECT_LOOKUP_H_
#define SQL_ENGINE_EXPRESSION_FUNCTIONS_OBJECTS_OBJECT_LOOKUP_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/syntax/trees/expression.h"
#include "sql/engine/types/type.h"

namespace sql {

// Checks the length of [[database.]schema.]name, and that the database is the session's (0A000).
absl::Status CheckQualifiedName(const syntax::Name& name, const SessionFacts& session);

// Finds a table or an index. Fails with 42P01, or with 3F000 for an unknown schema.
absl::StatusOr<CatalogObject> RequireRelation(const syntax::Name& name,
                                              const SessionFacts& session);
// Fails with 3F000 if the schema does not exist. It does not check USAGE.
absl::Status RequireSchema(absl::string_view name, const Catalog& catalog);
// The same for the built-in schemas only.
absl::Status RequireSchema(absl::string_view name);
// Fails with 3D000 if the database does not exist.
absl::Status RequireDatabase(absl::string_view name, const SessionFacts& session);
// Fails with 42704 if the role does not exist.
absl::Status RequireRole(const std::string& name, const SessionFacts& session);
// The user that SET SESSION AUTHORIZATION changes, and SET ROLE does not.
std::string SessionUser(const SessionFacts& session);

// Finds a dictionary or a configuration of text search. Fails with 42704, or with 3F000.
absl::StatusOr<const Object*> RequireSearchObject(Object::Kind kind, const syntax::Name& name,
                                                  const Catalog& catalog);

// Returns the type without its modifier. Fails with 0A000 for a PostgreSQL type that Isochron
// lacks, and with 42704 for an unknown type. Without a catalog, it finds only built-in types.
absl::StatusOr<Type> RequireType(const syntax::TypeName& name, const Catalog* catalog = nullptr);
// Parses text such as "character varying(10)[]". It also finds the types that Isochron lacks. Bad
// syntax fails with 42601.
absl::StatusOr<uint32_t> ParseTypeOid(absl::string_view text, const Catalog& catalog);
// Whether the object is a user-defined type, or a table or view, which has a row type.
bool DefinesType(const Table& object);
// Requires DefinesType(object), or a system view.
Type TypeDefinedBy(const Table& object);
// Finds a built-in or user-defined type.
std::optional<Type> TypeOfOid(const Catalog& catalog, uint32_t oid);

// Finds a built-in collation or one that users created. Fails with 42704.
absl::StatusOr<CollationPtr> RequireCollation(const syntax::Name& name, const Catalog& catalog);
CollationPtr CollationDefinedBy(const CollationDefinition& object);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_FUNCTIONS_OBJECTS_OBJECT_LOOKUP_H_
