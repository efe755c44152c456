// OIDs: the numbers by which PostgreSQL clients identify relations and constraints (pg_class.oid,
// pg_constraint.oid). A table's OID is its id. The OIDs of its indexes and constraints are read
// here, so that all views and functions agree.
#ifndef SQL_ENGINE_CATALOG_OIDS_H_
#define SQL_ENGINE_CATALOG_OIDS_H_

#include <compare>
#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/objects/table.h"

namespace sql {

// The database template1, which is always empty. Only its own sessions see it in pg_database.
inline constexpr TableId kTemplateDatabase = TableId(1);

// The system views from this OID on are views in PostgreSQL too. The others are tables there.
inline constexpr uint32_t kFirstSystemView = 12'000;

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

// The object that an OID refers to: a relation or type, or one of its parts.
// `table` is null for an unknown OID.
struct CatalogObject {
  const Table* table = nullptr;
  const Index* index = nullptr;
  const Check* check = nullptr;
  const ForeignKey* foreign_key = nullptr;
  const Trigger* trigger = nullptr;
};
CatalogObject FindObject(const Catalog& catalog, uint32_t oid);
// Returns the table of which a table is a partition, or the index to which an index is attached.
CatalogObject PartitionedParentOf(const Catalog& catalog, const CatalogObject& relation);

// The oids of the system catalogs that list objects: pg_description.classoid.
enum class ObjectClass : uint16_t {
  kType = 1247,
  kFunction = 1255,
  kRelation = 1259,
  kRole = 1260,
  kDatabase = 1262,
  kDefault = 2604,
  kCast = 2605,
  kConstraint = 2606,
  kLargeObject = 2613,
  kSchema = 2615,
  kOperatorClass = 2616,
  kOperator = 2617,
  kRule = 2618,
  kTrigger = 2620,
  kExtension = 3079,
  kCollation = 3456,
  kSearchDictionary = 3600,
  kSearchConfiguration = 3602,
  kSearchTemplate = 3764,
  kPolicy = 3256,
  kSubscription = 6100,
  kPublication = 6104,
};

// Whether comments of this class are in pg_shdescription rather than pg_description.
inline bool IsShared(ObjectClass kind) {
  return kind == ObjectClass::kRole || kind == ObjectClass::kDatabase;
}

struct ObjectAddress {
  ObjectClass kind = ObjectClass::kRelation;
  uint32_t oid = 0;
  uint32_t column = 0;  // 0 means the whole object.

  friend std::strong_ordering operator<=>(const ObjectAddress&, const ObjectAddress&) = default;
};

// Returns the system catalog that lists the object.
ObjectClass ListingOf(const Object& object);

// A built-in schema. Catalog::schemas() also has those that users created.
struct SchemaOid {
  uint32_t oid;
  absl::string_view name;
};
absl::Span<const SchemaOid> Schemas();
// Returns 0 if there is no such schema.
uint32_t OidOfSchema(absl::string_view name);

// pg_authid: the built-in role that owns every object without a recorded owner. Each session shows
// it under the name of the session's user, until the cluster enforces rights. Then it is
// kBootstrapRole.
inline constexpr uint32_t kOwnerOid = static_cast<uint32_t>(kBuiltInOwner.value());
// These two translate for a session of `user`. A null role is the built-in one. The name is null
// for an unknown OID.
uint32_t OidOfRole(const Catalog& catalog, const Role* role, const std::string& user);
const std::string* NameOfRole(const Catalog& catalog, uint32_t oid, const std::string& user);
// Returns the id of the role with this OID, or 0 if there is none.
ObjectId RoleWithOid(const Catalog& catalog, uint32_t oid, const std::string& user);

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_OIDS_H_
