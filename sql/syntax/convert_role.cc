// CREATE ROLE, ALTER ROLE and DROP ROLE.
#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "runtime/status_macros.h"
#include "sql/syntax/convert.h"
#include "sql/types/error.h"

namespace sql::syntax {
namespace {

// Each role has these, so they may be said of one, but not taken from it.
struct Right {
  absl::string_view option;
  absl::string_view without;
};
constexpr Right kRights[] = {
    {"superuser", "NOSUPERUSER"},       {"createdb", "NOCREATEDB"},
    {"createrole", "NOCREATEROLE"},     {"inherit", "NOINHERIT"},
    {"isreplication", "NOREPLICATION"}, {"bypassrls", "NOBYPASSRLS"},
};

absl::Status ReadOption(const PgQuery__DefElem& option, ChangeRole* role, Conversion* conversion) {
  const absl::string_view name = option.defname;
  const int position = conversion->At(option.location);
  if (name == "password" && option.arg == nullptr) {
    role->password = "";
    return absl::OkStatus();
  }
  if (name != "password" && name != "canlogin" && name != "connectionlimit" &&
      !absl::c_any_of(kRights, [name](const Right& right) { return right.option == name; })) {
    return NotSupported("a role with members, or one that ends", position);
  }
  ASSIGN_OR_RETURN(std::string value, OptionValue(option, conversion));
  const bool on = value != "false" && value != "0";
  if (name == "password") {
    role->password = std::move(value);
  } else if (name == "canlogin") {
    role->can_login = on;
  } else if (name == "connectionlimit") {
    if (value != "-1") return NotSupported("CONNECTION LIMIT", position);
  } else if (!on) {
    const Right& right =
        *absl::c_find_if(kRights, [name](const Right& r) { return r.option == name; });
    return NotSupported(absl::StrCat(right.without, " (each role may do everything)"), position);
  }
  return absl::OkStatus();
}

absl::Status ReadOptions(PgNodes options, ChangeRole* role, Conversion* conversion) {
  for (const PgQuery__Node* node : options) {
    RETURN_IF_ERROR(ReadOption(*node->def_elem, role, conversion));
  }
  return absl::OkStatus();
}

std::string NameOf(const PgQuery__RoleSpec& role) {
  if (role.roletype == PG_QUERY__ROLE_SPEC_TYPE__ROLESPEC_CSTRING) return role.rolename;
  if (role.roletype != PG_QUERY__ROLE_SPEC_TYPE__ROLESPEC_PUBLIC) return "";
  return "public";  // Which no role can be called.
}

absl::StatusOr<ChangeRole> ToChangeRole(const PgQuery__CreateRoleStmt& create,
                                        Conversion* conversion) {
  ChangeRole role{.create = true,
                  .name = create.role,
                  .can_login = create.stmt_type == PG_QUERY__ROLE_STMT_TYPE__ROLESTMT_USER};
  RETURN_IF_ERROR(ReadOptions(List(create.n_options, create.options), &role, conversion));
  return role;
}

absl::StatusOr<ChangeRole> ToChangeRole(const PgQuery__AlterRoleStmt& alter,
                                        Conversion* conversion) {
  ChangeRole role;
  role.name = NameOf(*alter.role);
  RETURN_IF_ERROR(ReadOptions(List(alter.n_options, alter.options), &role, conversion));
  return role;
}

DropRole ToDropRole(const PgQuery__DropRoleStmt& drop) {
  DropRole roles{.names = {}, .if_exists = drop.missing_ok != 0};
  for (const PgQuery__Node* node : List(drop.n_roles, drop.roles)) {
    roles.names.push_back(NameOf(*node->role_spec));
  }
  return roles;
}

}  // namespace

absl::StatusOr<Statement::Node> ToRoleStatement(const PgQuery__Node& statement,
                                                Conversion* conversion) {
  switch (statement.node_case) {
    case PG_QUERY__NODE__NODE_CREATE_ROLE_STMT:
      return ToChangeRole(*statement.create_role_stmt, conversion);
    case PG_QUERY__NODE__NODE_ALTER_ROLE_STMT:
      return ToChangeRole(*statement.alter_role_stmt, conversion);
    default:
      return ToDropRole(*statement.drop_role_stmt);
  }
}

}  // namespace sql::syntax
