// Object: the head that all catalog objects have, and the kinds that have no columns.
//
// Each kind is a plain struct that derives from Object and adds its body. Relations and types are
// in table.h. An object never changes once a catalog holds it.
#ifndef SQL_ENGINE_CATALOG_OBJECTS_OBJECT_H_
#define SQL_ENGINE_CATALOG_OBJECTS_OBJECT_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "runtime/base/strong_id.h"
#include "shardmaster/kernel/named_placement.h"
#include "sql/engine/types/type.h"

namespace sql {

// The lower 32 bits of an object's id are its PostgreSQL OID.
using ObjectId = runtime::StrongId<struct ObjectIdTag, uint64_t>;
using TableId = ObjectId;

using shardmaster::NamedPlacement;

// The two databases that a cluster starts with. Neither can be dropped.
inline constexpr ObjectId kInitialDatabase = ObjectId(5);  // Named isochron.
inline constexpr ObjectId kPostgresDatabase = ObjectId(4);

// The name of a temporary schema is this prefix and a number.
inline constexpr std::string_view kTemporarySchemaPrefix = "pg_temp_";

// A role, or the built-in owner (oids.h) if there is no such role.
struct RoleReference {
  ObjectId id = {};
  // Set instead of `id` for a trusted user without a role, and in a catalog that does not hold its
  // roles (legacy_rows.h).
  std::string name = {};

  friend bool operator==(const RoleReference&, const RoleReference&) = default;
};

// The bits of sql/engine/catalog/rights/privileges.h.
using PrivilegeSet = uint16_t;

// What one role has granted to another: an aclitem.
struct Grant {
  ObjectId grantee;  // 0 for PUBLIC.
  ObjectId grantor;
  PrivilegeSet privileges = 0;
  PrivilegeSet options = 0;  // Those that the grantee may grant on.

  friend bool operator==(const Grant&, const Grant&) = default;
};
using Acl = std::vector<Grant>;
// By their keys (privileges.h). What has no key here has its default privileges.
using Acls = std::map<std::string, Acl>;

// Texts by their keys (comments.h). None is empty.
using Comments = std::map<std::string, std::string>;

struct Object {
  // Each kind has a KindRecord (object_kinds.h). Its number is stored, so new kinds go at the end.
  enum class Kind : uint8_t {
    kStored,      // A table or a materialized view.
    kSystemView,  // In pg_catalog, information_schema or isochron. Rows are computed on each read.
    kView,
    kSequence,
    kComposite,
    kEnum,
    kDomain,
    kSchema,
    kExtension,
    kDatabase,
    kRole,
    kRoutine,  // A function, a procedure or an aggregate (routine.h).
    kCollation,
    kSearchDictionary,  // These two are in text_search.h.
    kSearchConfiguration,
    kLargeObject,   // Only a head. It is stored with the object's bytes, and not in the catalog.
    kPublication,   // In publication.h.
    kSubscription,  // In subscription.h.
    kRange,         // A range type or a multirange type (range_parts.h).
    kOperator,      // These two are in user_operator.h.
    kCast,
  };

  ObjectId id;
  std::string schema = "public";  // Empty for a schema, a database or a role.
  std::string name;
  Kind kind = Kind::kStored;
  ObjectId database = kInitialDatabase;  // For a database, its own id.
  RoleReference owner = {};
  Acls acls = {};          // On the object and on its parts.
  Comments comments = {};  // Likewise.
  // Changes whenever a transaction changes the definition. ACLs and comments are not part of that.
  uint64_t revision = 0;

  // Returns the object with its body, or null if it is not a T.
  template <typename T>
  const T* As() const {
    return T::HasKind(kind) ? static_cast<const T*>(this) : nullptr;
  }
  template <typename T>
  T* As() {
    return T::HasKind(kind) ? static_cast<T*>(this) : nullptr;
  }
  static bool HasKind(Kind) { return true; }

  // Whether pg_class lists the object.
  bool is_relation() const;
  bool is_type() const;
  // Whether the object is a session's temporary schema, or is in one.
  bool temporary() const;
};

// Like Object::As(), but `object` may be null.
template <typename T>
const T* ObjectAs(const Object* object) {
  return object != nullptr ? object->As<T>() : nullptr;
}

// Returns an object with this head and an empty body of the head's kind.
std::shared_ptr<Object> NewObject(Object head);
// Copies the head and the body.
std::shared_ptr<Object> CopyObject(const Object& object);

struct SchemaDefinition : Object {
  static bool HasKind(Kind kind) { return kind == Kind::kSchema; }
};

// Its schema is that of CREATE EXTENSION.
struct ExtensionDefinition : Object {
  static bool HasKind(Kind kind) { return kind == Kind::kExtension; }

  std::string version = {};
  bool from_scripts = false;  // Otherwise all of it is built in (extensions.h).
  bool relocatable = true;
  std::vector<ObjectId> required = {};  // Other extensions.
  // The objects that belong to it, each with the privileges that its scripts have set.
  std::map<ObjectId, Acls> members = {};

  // A member whose rows pg_dump saves, if they meet the condition.
  struct Dumped {
    ObjectId table;
    std::string condition;
  };
  std::vector<Dumped> dumped = {};

  // One of its scripts is running. Only that transaction sees the flag, and it is never stored.
  bool in_script = false;
};

// The types of columns have copies of its body (sql/engine/types/text/collation.h), which never
// changes.
struct CollationDefinition : Object {
  static bool HasKind(Kind kind) { return kind == Kind::kCollation; }

  std::string locale = {};
  bool icu = false;
  bool deterministic = true;
  std::string version = {};  // As written. Empty means that of each node's library.
};

// A setting's default for new sessions, from ALTER DATABASE ... SET or ALTER ROLE ... SET.
struct StoredSetting {
  std::string role;  // Empty for all roles.
  // The default holds in all databases. The initial database keeps these besides its own.
  bool every_database = false;
  std::string name = {};
  std::string value = {};
};

// Whether the cluster is the standby of another one (sql/services/standby). The numbers are stored.
enum class StandbyPhase : uint8_t { kNone, kCopying, kFollowing };

struct DatabaseDefinition : Object {
  static bool HasKind(Kind kind) { return kind == Kind::kDatabase; }

  // Whether it still has the schema public that it started with.
  bool initial_schema = true;
  std::vector<StoredSetting> settings = {};  // In the order of their creation.
  // Only the initial database has these. They are sorted by name.
  std::vector<NamedPlacement> placements = {};
  int32_t connection_limit = -1;               // -1 means none.
  StandbyPhase standby = StandbyPhase::kNone;  // Only that of the initial database counts.

  // As CREATE DATABASE gave it. Any other than the initial values needs level 2.
  struct Locale {
    std::string collate = "C";
    std::string ctype = "C.UTF-8";
    std::string icu = {};  // The locale whose order is the default one. Empty for that of bytes.
    bool provided_by_icu = false;

    friend bool operator==(const Locale&, const Locale&) = default;
  };
  const Locale& locale() const { return locale_; }
  void set_locale(Locale locale);
  // The collation named "default", or null if that compares bytes.
  CollationPtr collation() const { return collation_; }

 private:
  Locale locale_ = {};
  CollationPtr collation_ = {};
};

// An account. Roles belong to the whole cluster.
struct Role : Object {
  static bool HasKind(Kind kind) { return kind == Kind::kRole; }

  bool can_login = false;
  // The password's verifier, in the format of ParseScramVerifier(). Empty if there is no password.
  std::string verifier = {};

  // The initial values are those of a role that was stored at level 1.
  struct Attributes {
    bool superuser = true;
    bool creates_databases = true;
    bool creates_roles = true;
    bool bypasses_row_security = true;
    bool inherits = true;
    bool replicates = false;
    int32_t connection_limit = -1;
    std::optional<int64_t> valid_until = {};  // A timestamptz, after which the password is void.

    // Those that CREATE ROLE starts from.
    static Attributes None() { return {false, false, false, false}; }
  };
  Attributes attributes = {};

  struct Membership {
    ObjectId role;
    ObjectId grantor;
    bool admin = false;
  };
  std::vector<Membership> memberships = {};  // The roles that were granted to this one.
};

// A role may have the OID of another object, so its id has one more bit.
constexpr ObjectId IdOfRole(uint32_t oid) { return ObjectId(uint64_t{1} << 32 | oid); }
// A large object has an OID of its database, so its id has both.
constexpr ObjectId IdOfLargeObject(ObjectId database, uint32_t oid) {
  return ObjectId(database.value() << 32 | oid);
}
// The built-in owner. It has no name, and its record marks a catalog that holds its roles.
inline constexpr ObjectId kBuiltInOwner = IdOfRole(10);

// The predefined roles (rights.h). They have records once the cluster enforces rights.
inline constexpr ObjectId kDatabaseOwnerRole = IdOfRole(6171);
inline constexpr ObjectId kReadAllDataRole = IdOfRole(6181);
inline constexpr ObjectId kWriteAllDataRole = IdOfRole(6182);
inline constexpr ObjectId kMonitorRole = IdOfRole(3373);
inline constexpr ObjectId kReadAllSettingsRole = IdOfRole(3374);
inline constexpr ObjectId kReadAllStatsRole = IdOfRole(3375);
inline constexpr ObjectId kSignalBackendRole = IdOfRole(4200);
inline constexpr ObjectId kCheckpointRole = IdOfRole(4544);
// From then on, this role is the built-in owner, and always a superuser.
inline constexpr std::string_view kBootstrapRole = "isochron";

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_OBJECTS_OBJECT_H_
