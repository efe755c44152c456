// The system's views of roles: pg_roles, pg_authid and pg_user.
//
// The session's own user is always there, as the owner of everything: who comes in without a password needs no
// role of his own.
#ifndef SQL_VIEWS_ROLE_VIEWS_H_
#define SQL_VIEWS_ROLE_VIEWS_H_

#include <string>
#include <vector>

#include "sql/catalog/table.h"
#include "sql/roles/roles.h"
#include "sql/types/datum.h"

namespace sql {

bool IsRoleView(const Table& view);

// CHECKs that it is one. `roles`: all there are; `user`: the session's.
std::vector<Row> ReadRoleView(const Table& view, std::vector<Role> roles, const std::string& user);

}  // namespace sql

#endif  // SQL_VIEWS_ROLE_VIEWS_H_
