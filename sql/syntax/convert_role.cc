// CREATE ROLE, ALTER ROLE and DROP ROLE.
#include "runtime/status_macros.h"
#include "sql/syntax/convert.h"
#include "sql/syntax/schema_statement.h"
#include "sql/types/error.h"

namespace sql::syntax {
namespace {

// An attribute that is the same for all roles. A statement may repeat it, but cannot change it.
struct FixedAttribute {
  absl::string_view option;
  absl::string_view value;  // If empty, no value is accepted.
  absl::string_view refused_as;
};
constexpr FixedAttribute kFixedAttributes[] = {
    {"superuser", "true", "NOSUPERUSER"},
    {"createdb", "true", "NOCREATEDB"},
    {"createrole", "true", "NOCREATEROLE"},
    {"inherit", "true", "NOINHERIT"},
    {"bypassrls", "true", "NOBYPASSRLS"},
    {"isreplication", "false", "REPLICATION"},
    {"connectionlimit", "-1", "CONNECTION LIMIT"},
    {"validUntil", "infinity", "VALID UNTIL"},
    {"sysid", "", "SYSID"},
};

absl::Status ReadOption(const PgQuery__DefElem& option, ChangeRole* role, Conversion* conversion) {
  const absl::string_view name = option.defname;
  const int position = conversion->At(option.location);
  if (name == "password") {
    role->password = "";
    if (option.arg == nullptr) return absl::OkStatus();
    ASSIGN_OR_RETURN(role->password, OptionValue(option, conversion));
    return absl::OkStatus();
  }
  if (name == "canlogin") {
    ASSIGN_OR_RETURN(role->can_login, BooleanOption(option, conversion));
    return absl::OkStatus();
  }
  for (const FixedAttribute& fixed : kFixedAttributes) {
    if (fixed.option != name) continue;
    ASSIGN_OR_RETURN(const std::string value, OptionValue(option, conversion));
    return value == fixed.value ? absl::OkStatus() : NotSupported(fixed.refused_as, position);
  }
  return NotSupported("role membership", position);
}

absl::Status ReadOptions(PgNodes options, ChangeRole* role, Conversion* conversion) {
  RETURN_IF_ERROR(RefuseRepeatedOptions(options, conversion));
  for (const PgQuery__Node* node : options) {
    RETURN_IF_ERROR(ReadOption(*node->def_elem, role, conversion));
  }
  return absl::OkStatus();
}

std::string NameOf(const PgQuery__RoleSpec& role) {
  if (role.roletype == PG_QUERY__ROLE_SPEC_TYPE__ROLESPEC_CSTRING) return role.rolename;
  if (role.roletype != PG_QUERY__ROLE_SPEC_TYPE__ROLESPEC_PUBLIC) return "";
  return "public";  // No role can have this name.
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
  if (statement.node_case == PG_QUERY__NODE__NODE_DROP_ROLE_STMT) {
    return MakeSchemaChange(kDropRole, {ToDropRole(*statement.drop_role_stmt)});
  }
  const bool create = statement.node_case == PG_QUERY__NODE__NODE_CREATE_ROLE_STMT;
  ASSIGN_OR_RETURN(ChangeRole role, create ? ToChangeRole(*statement.create_role_stmt, conversion)
                                           : ToChangeRole(*statement.alter_role_stmt, conversion));
  return MakeSchemaChange(create ? kCreateRole : kAlterRole, {std::move(role)});
}

}  // namespace sql::syntax
