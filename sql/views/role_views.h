// The system views of roles: pg_roles, pg_authid, pg_user, pg_shadow and pg_db_role_setting.
//
// The session's user is always listed, as the owner of all objects, because a trusted client can
// log in without a stored role.
#ifndef SQL_VIEWS_ROLE_VIEWS_H_
#define SQL_VIEWS_ROLE_VIEWS_H_

#include <vector>

#include "sql/catalog/table.h"
#include "sql/expression/evaluate.h"
#include "sql/roles/roles.h"
#include "sql/types/datum.h"

namespace sql {

bool IsRoleView(const Table& view);

// CHECKs IsRoleView(view). `roles` holds all stored roles.
std::vector<Row> ReadRoleView(const Table& view, std::vector<Role> roles,
                              const SessionFacts& session);

}  // namespace sql

#endif  // SQL_VIEWS_ROLE_VIEWS_H_
