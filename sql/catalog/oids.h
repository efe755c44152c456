// OIDs: the numbers by which PostgreSQL clients identify relations and constraints (pg_class.oid,
// pg_constraint.oid). A table's OID is its id. The OIDs of its indexes and constraints are read
// here, so that all views and functions agree.
#ifndef SQL_CATALOG_OIDS_H_
#define SQL_CATALOG_OIDS_H_

#include <cstddef>
#include <cstdint>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "sql/catalog/catalog.h"
#include "sql/catalog/table.h"

namespace sql {

// The database template1, which is always empty. Only its own sessions see it in pg_database.
inline constexpr TableId kTemplateDatabase = TableId(1);

uint32_t OidOf(const Object& object);
// Returns the OID of an index. A constraint that the index implements has the same OID.
uint32_t OidOf(const Table& table, const Index& index);
// Returns the OID of table.checks[check].
uint32_t OidOfCheck(const Table& table, size_t check);
// Returns the OID of the array type of a user-defined type or a row type. The OID of the type
// itself is the object's id.
uint32_t OidOfArrayType(const Table& object);

// Each id comes with a block of OIDs: the first for the array type, and the others for indexes and
// constraints. A table that needs more takes unused ids.
inline constexpr uint32_t kOidsPerObject = 64;

// The object that an OID refers to: a relation or type, or one of its indexes or constraints.
// `table` is null for an unknown OID.
struct CatalogObject {
  const Table* table = nullptr;
  const Index* index = nullptr;
  const Check* check = nullptr;
  const ForeignKey* foreign_key = nullptr;
};
CatalogObject FindObject(const Catalog& catalog, uint32_t oid);

// A built-in schema. Catalog::schemas() also has those that users created.
struct SchemaOid {
  uint32_t oid;
  absl::string_view name;
};
absl::Span<const SchemaOid> Schemas();
// Returns 0 if there is no such schema.
uint32_t OidOfSchema(absl::string_view name);

// pg_authid: the built-in role that owns every object without a recorded owner. Each session shows
// it under the name of the session's user.
inline constexpr uint32_t kOwnerOid = 10;

}  // namespace sql

#endif  // SQL_CATALOG_OIDS_H_
