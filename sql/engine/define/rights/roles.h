// Roles and their members, and the statement that makes a cluster enforce rights.
#ifndef SQL_ENGINE_DEFINE_RIGHTS_ROLES_H_
#define SQL_ENGINE_DEFINE_RIGHTS_ROLES_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/engine/define/editor.h"

namespace sql::define {

// Adds a superuser that can log in: the role of a trusted user who had none.
absl::StatusOr<Role*> CreateRoleOfUser(const std::string& name, Editor* editor);
// Returns the editor's copy. Fails with 42704, or with 42939 for a predefined role.
absl::StatusOr<Role*> EditRole(const std::string& name, Editor* editor);
// Checks that the user has CREATEROLE, and is a superuser if `role` is one.
absl::Status RequireRightOverRole(const Editor& editor, const Role& role, const char* verb);

// Turns PostgreSQL's rules on, unless they are on. The statement itself still passes every check.
absl::Status EnforceRights(Editor* editor);

}  // namespace sql::define

#endif  // SQL_ENGINE_DEFINE_RIGHTS_ROLES_H_
