// RolesAndComments: the data that catalog functions need in addition to the Catalog.
//
// Roles and comments are ordinary system rows, and a function cannot wait for a read. So a session
// reads them before it runs a statement that calls such a function.
#ifndef SQL_CATALOG_ROLES_AND_COMMENTS_H_
#define SQL_CATALOG_ROLES_AND_COMMENTS_H_

#include <compare>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace sql {

// The oids of the system catalogs that list objects: pg_description.classoid.
enum class ObjectClass : uint16_t {
  kType = 1247,
  kRelation = 1259,
  kRole = 1260,
  kDatabase = 1262,
  kDefault = 2604,
  kConstraint = 2606,
  kSchema = 2615,
  kRule = 2618,
  kExtension = 3079,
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

struct Role;

struct RolesAndComments {
  std::shared_ptr<const std::vector<Role>> roles;
  std::map<std::string, uint32_t> role_oids;  // By name, as pg_roles shows them.
  std::map<ObjectAddress, std::string> comments;
};

}  // namespace sql

#endif  // SQL_CATALOG_ROLES_AND_COMMENTS_H_
