// Oids: the numbers by which PostgreSQL's clients know relations and constraints (pg_class.oid,
// pg_constraint.oid). That of a table is its id; those of its indexes and constraints are made of it here, so
// that all who show or take them agree.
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
// Of an index, and of the constraint that it serves, if it is one.
uint32_t OidOf(const Table& table, const Index& index);
// Of Table::checks[check].
uint32_t OidOfCheck(const Table& table, size_t check);

// What has an oid: a table, one of its indexes, or one of its checks. No table: nothing has it.
struct CatalogObject {
  const Table* table = nullptr;
  const Index* index = nullptr;
  const Check* check = nullptr;
};
CatalogObject FindObject(const Catalog& catalog, uint32_t oid);

// pg_namespace: all schemas there are.
struct SchemaOid {
  uint32_t oid;
  absl::string_view name;
};
absl::Span<const SchemaOid> Schemas();
// 0: there is no such schema.
uint32_t OidOfSchema(absl::string_view name);
// Empty: no schema has it.
absl::string_view SchemaOfOid(uint32_t oid);

// pg_authid: the one role that there always is, which owns everything. Each session calls it by the name of
// its own user.
inline constexpr uint32_t kOwnerOid = 10;
// pg_database: the one database of a cluster.
inline constexpr uint32_t kDatabaseOid = 5;

}  // namespace sql

#endif  // SQL_CATALOG_OIDS_H_
