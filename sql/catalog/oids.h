// OIDs: the numbers by which PostgreSQL clients identify relations and constraints (pg_class.oid,
// pg_constraint.oid). A table's OID is its id. The OIDs of its indexes and constraints are derived
// from that id here, so that all views and functions agree.
#ifndef SQL_CATALOG_OIDS_H_
#define SQL_CATALOG_OIDS_H_

#include <cstddef>
#include <cstdint>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "sql/catalog/catalog.h"
#include "sql/catalog/table.h"

namespace sql {

uint32_t OidOf(const Table& table);
// Returns the OID of an index. A constraint that the index implements has the same OID.
uint32_t OidOf(const Table& table, const Index& index);
// Returns the OID of table.checks[check].
uint32_t OidOfCheck(const Table& table, size_t check);

// The object that an OID refers to: a table, an index or a check. `table` is null for an unknown
// OID.
struct CatalogObject {
  const Table* table = nullptr;
  const Index* index = nullptr;
  const Check* check = nullptr;
};
CatalogObject FindObject(const Catalog& catalog, uint32_t oid);

// A schema, as listed in pg_namespace.
struct SchemaOid {
  uint32_t oid;
  absl::string_view name;
};
absl::Span<const SchemaOid> Schemas();
// Returns 0 if there is no such schema.
uint32_t OidOfSchema(absl::string_view name);
// Returns an empty name if no schema has this OID.
absl::string_view SchemaOfOid(uint32_t oid);

// pg_authid: the built-in role that owns every object. Each session shows it under the name of the
// session's user.
inline constexpr uint32_t kOwnerOid = 10;
// pg_database: the one database of a cluster.
inline constexpr uint32_t kDatabaseOid = 5;

}  // namespace sql

#endif  // SQL_CATALOG_OIDS_H_
