// Syntax trees of the statements that grant, revoke or restrict rights.
#ifndef SQL_ENGINE_SYNTAX_TREES_PRIVILEGE_STATEMENT_H_
#define SQL_ENGINE_SYNTAX_TREES_PRIVILEGE_STATEMENT_H_

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "sql/engine/syntax/trees/expression.h"
#include "sql/engine/syntax/trees/role_statement.h"
#include "sql/engine/syntax/trees/routine_statement.h"

namespace sql::syntax {

// GRANT or REVOKE of privileges, also within ALTER DEFAULT PRIVILEGES.
struct GrantPrivileges {
  enum class On : uint8_t {
    kTable,
    kSequence,
    kDatabase,
    kSchema,
    kType,
    kDomain,
    kFunction,
    kProcedure,
    kRoutine,
    kLanguage,
    kParameter,
    kLargeObject,
  };
  enum class Target : uint8_t { kNamed, kAllInSchemas, kDefaults };
  struct Privilege {
    std::string name;  // Empty for ALL.
    std::vector<std::string> columns = {};
  };

  bool grants = true;
  On on = On::kTable;
  Target target = Target::kNamed;
  std::vector<Name> names = {};  // The objects, or else the schemas.
  std::vector<RoutineName> routines = {};
  std::vector<uint32_t> large_objects = {};
  std::vector<Privilege> privileges = {};
  std::vector<RoleName> grantees = {};
  bool grant_option = false;
  bool cascade = false;
  std::optional<RoleName> grantor = {};
  std::vector<RoleName> creators = {};  // FOR ROLE of ALTER DEFAULT PRIVILEGES.
};

// GRANT or REVOKE of membership.
struct GrantRoles {
  bool grants = true;
  std::vector<RoleName> roles = {};
  std::vector<RoleName> members = {};
  bool admin_option = false;
  std::optional<RoleName> grantor = {};
};

struct ChangePolicy {
  enum class Kind : uint8_t { kCreate, kAlter, kRename, kDrop };

  Kind kind = Kind::kCreate;
  std::string name;
  Name table;
  std::string command = {};  // In lower case: "all", "select".
  bool permissive = true;
  std::vector<RoleName> roles = {};
  std::string using_text = {};
  std::string check_text = {};
  std::string new_name = {};
  bool if_exists = false;
};

// REASSIGN OWNED, or DROP OWNED if there is no new owner.
struct ChangeOwned {
  std::vector<RoleName> roles;
  std::optional<RoleName> new_owner = {};
  bool cascade = false;
};

// ALTER LARGE OBJECT ... OWNER TO. Like any other OWNER TO, it is not a privilege statement.
struct AlterLargeObject {
  uint32_t oid = 0;
  RoleName owner = {};
};

struct PrivilegeStatement {
  std::variant<GrantPrivileges, GrantRoles, ChangePolicy, ChangeOwned> node;
};

}  // namespace sql::syntax

#endif  // SQL_ENGINE_SYNTAX_TREES_PRIVILEGE_STATEMENT_H_
