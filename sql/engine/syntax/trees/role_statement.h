// Syntax trees of CREATE ROLE, ALTER ROLE and DROP ROLE, and of their USER and GROUP variants.
#ifndef SQL_ENGINE_SYNTAX_TREES_ROLE_STATEMENT_H_
#define SQL_ENGINE_SYNTAX_TREES_ROLE_STATEMENT_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace sql::syntax {

// A role's name. It is empty for CURRENT_USER. No role can have the two names below.
using RoleName = std::string;
inline constexpr char kPublicRole[] = "public";
inline constexpr char kSessionUser[] = "pg_session_user";

// Omitted options are unset.
struct ChangeRole {
  bool create = false;
  RoleName name;
  std::optional<bool> can_login = {};
  std::optional<std::string> password = {};  // An empty string means PASSWORD NULL.
  std::optional<bool> superuser = {};
  std::optional<bool> creates_databases = {};
  std::optional<bool> creates_roles = {};
  std::optional<bool> bypasses_row_security = {};
  std::optional<bool> inherits = {};
  std::optional<bool> replicates = {};
  std::optional<int32_t> connection_limit = {};
  std::optional<std::string> valid_until = {};
  std::vector<RoleName> in_roles = {};
  std::vector<RoleName> members = {};
  std::vector<RoleName> admins = {};
  bool drops_members = false;  // ALTER GROUP ... DROP USER.
  bool sysid = false;
};

struct DropRole {
  std::vector<RoleName> names;
  bool if_exists = false;
};

inline constexpr char kCreateRole[] = "CREATE ROLE";
inline constexpr char kAlterRole[] = "ALTER ROLE";
inline constexpr char kDropRole[] = "DROP ROLE";

}  // namespace sql::syntax

#endif  // SQL_ENGINE_SYNTAX_TREES_ROLE_STATEMENT_H_
