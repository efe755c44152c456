// Privileges, the things that they are granted on, and where the catalog keeps their ACLs.
//
// An object holds the ACLs on itself and on its columns, each under a key (Object::acls). A
// built-in thing has no record, so a database holds its ACL.
#ifndef SQL_ENGINE_CATALOG_RIGHTS_PRIVILEGES_H_
#define SQL_ENGINE_CATALOG_RIGHTS_PRIVILEGES_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sql/engine/catalog/catalog.h"

namespace sql {

// The bits are stored. They have the order of PostgreSQL's letters.
namespace privilege {
inline constexpr PrivilegeSet kInsert = 1 << 0;
inline constexpr PrivilegeSet kSelect = 1 << 1;
inline constexpr PrivilegeSet kUpdate = 1 << 2;
inline constexpr PrivilegeSet kDelete = 1 << 3;
inline constexpr PrivilegeSet kTruncate = 1 << 4;
inline constexpr PrivilegeSet kReferences = 1 << 5;
inline constexpr PrivilegeSet kTrigger = 1 << 6;
inline constexpr PrivilegeSet kExecute = 1 << 7;
inline constexpr PrivilegeSet kUsage = 1 << 8;
inline constexpr PrivilegeSet kCreate = 1 << 9;
inline constexpr PrivilegeSet kTemporary = 1 << 10;
inline constexpr PrivilegeSet kConnect = 1 << 11;
inline constexpr PrivilegeSet kSet = 1 << 12;
inline constexpr PrivilegeSet kAlterSystem = 1 << 13;
}  // namespace privilege

struct PrivilegeName {
  PrivilegeSet bit;
  char letter;
  std::string_view word;  // "SELECT".
};
// Returns the members of the set, in the order of their bits.
std::vector<PrivilegeName> NamesOfPrivileges(PrivilegeSet set);
// The word may be in any case. Returns 0 if it is unknown.
PrivilegeSet FindPrivilege(std::string_view word);

// The letters are those of acldefault(), and are stored.
enum class AclKind : char {
  kTable = 'r',
  kColumn = 'c',
  kSequence = 's',
  kDatabase = 'd',
  kFunction = 'f',
  kLanguage = 'l',
  kLargeObject = 'L',
  kSchema = 'n',
  kParameter = 'p',
  kType = 'T',
};
// The privileges that exist for the kind.
PrivilegeSet AllPrivileges(AclKind kind);
// Those that PUBLIC has on a new object.
PrivilegeSet PublicPrivileges(AclKind kind);

// Something that privileges are granted on. It points into its catalog.
struct Securable {
  AclKind kind;
  std::string_view noun;  // For messages: "materialized view".
  std::string_view name;
  ObjectId owner;
  ObjectId holder;  // The object that has the ACL, and its key there.
  std::string key;
  // Until an ACL is stored, the owner has all privileges, and `grantee` has `granted`.
  PrivilegeSet granted = 0;
  ObjectId grantee = {};
  const Object* outside = nullptr;  // The holder, if the catalog does not have it.
};
Securable SecurableOf(const Catalog& catalog, const Object& object);
Securable SecurableOf(const Catalog& catalog, const Table& table, const Column& column);
// For a built-in function, a language or a setting. `identity` tells
// overloads apart. Nobody but superusers has privileges on it, unless it is `open`.
Securable BuiltInSecurable(const Catalog& catalog, AclKind kind, std::string_view name,
                           std::string_view identity = {}, bool open = true);

// Returns the id of the owner's role.
ObjectId OwnerOf(const Catalog& catalog, const Object& object);
// Returns the user name of the owner, or "" for the built-in role while that has no name.
std::string OwnerNameOf(const Catalog& catalog, const Object& object);
// Returns the id of the role that owns all that has no other owner.
ObjectId BuiltInOwner(const Catalog& catalog);

// Returns null if nothing was ever granted or revoked.
const Acl* StoredAcl(const Catalog& catalog, const Securable& securable);
Acl InitialAcl(const Securable& securable);
Acl AclOf(const Catalog& catalog, const Securable& securable);

// Finds the item with the same grantee and grantor.
Acl::iterator FindGrantLike(const Grant& grant, Acl* acl);
// Merges the grant into that item, or appends it.
void AddGrant(const Grant& grant, Acl* acl);

// Returns an aclitem such as "ada=r*w/ben". An empty `grantee` is PUBLIC.
std::string AclItemText(std::string_view grantee, const Grant& grant, std::string_view grantor);

// ALTER DEFAULT PRIVILEGES keeps its ACLs in the database, under a key made of these.
struct DefaultAclKey {
  AclKind kind;
  ObjectId creator;
  ObjectId schema = {};  // 0 for all schemas.

  std::string Encode() const;
  // Returns nullopt for the key of another ACL.
  static std::optional<DefaultAclKey> Decode(std::string_view key);
};

// Erases the ACLs of columns that the table no longer has.
void DropOrphanedAcls(Table* table);
// Returns the roles that the object's ACLs and policies name, and those that a role is a member of.
std::vector<ObjectId> RolesNamedBy(const Object& object);

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_RIGHTS_PRIVILEGES_H_
