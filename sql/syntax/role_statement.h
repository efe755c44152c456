// Syntax trees of CREATE ROLE, ALTER ROLE and DROP ROLE, and of their USER variants.
#ifndef SQL_SYNTAX_ROLE_STATEMENT_H_
#define SQL_SYNTAX_ROLE_STATEMENT_H_

#include <optional>
#include <string>
#include <vector>

namespace sql::syntax {

struct ChangeRole {
  bool create = false;
  std::string name;  // Empty for the session's own user.
  std::optional<bool> can_login = {};
  std::optional<std::string> password = {};  // An empty string means PASSWORD NULL.
};

struct DropRole {
  std::vector<std::string> names;  // An empty name means the session's own user.
  bool if_exists = false;
};

inline constexpr char kCreateRole[] = "CREATE ROLE";
inline constexpr char kAlterRole[] = "ALTER ROLE";
inline constexpr char kDropRole[] = "DROP ROLE";

}  // namespace sql::syntax

#endif  // SQL_SYNTAX_ROLE_STATEMENT_H_
