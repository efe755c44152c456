// CREATE ROLE, ALTER ROLE and DROP ROLE.
#include "runtime/base/status_macros.h"
#include "sql/engine/syntax/conversion/convert.h"
#include "sql/engine/syntax/conversion/convert_table.h"
#include "sql/engine/types/error.h"

namespace sql::syntax {
namespace {

constexpr std::pair<absl::string_view, std::optional<bool> ChangeRole::*> kRoleFlags[] = {
    {"canlogin", &ChangeRole::can_login},
    {"superuser", &ChangeRole::superuser},
    {"createdb", &ChangeRole::creates_databases},
    {"createrole", &ChangeRole::creates_roles},
    {"bypassrls", &ChangeRole::bypasses_row_security},
    {"inherit", &ChangeRole::inherits},
    {"isreplication", &ChangeRole::replicates},
};

absl::Status ReadOption(const PgQuery__DefElem& option, ChangeRole* role, Conversion* conversion) {
  const absl::string_view name = option.defname;
  if (name == "password") {
    role->password = "";
    if (option.arg == nullptr) return absl::OkStatus();
    ASSIGN_OR_RETURN(role->password, OptionValue(option, conversion));
    return absl::OkStatus();
  }
  for (const auto& [word, flag] : kRoleFlags) {
    if (word != name) continue;
    ASSIGN_OR_RETURN(role->*flag, BooleanOption(option, conversion));
    return absl::OkStatus();
  }
  if (name == "connectionlimit") {
    role->connection_limit = option.arg->integer->ival;
  } else if (name == "validUntil") {
    role->valid_until = option.arg->string->sval;
  } else if (name == "sysid") {
    role->sysid = true;
  } else {
    (name == "addroleto"      ? role->in_roles
     : name == "adminmembers" ? role->admins
                              : role->members) =
        ToRoleNames(List(option.arg->list->n_items, option.arg->list->items));
  }
  return absl::OkStatus();
}

absl::Status ReadOptions(PgNodes options, ChangeRole* role, Conversion* conversion) {
  RETURN_IF_ERROR(RefuseRepeatedOptions(options, conversion));
  for (const PgQuery__Node* node : options) {
    RETURN_IF_ERROR(ReadOption(*node->def_elem, role, conversion));
  }
  return absl::OkStatus();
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
  ChangeRole role{.name = ToRoleName(alter.role), .drops_members = alter.action < 0};
  RETURN_IF_ERROR(ReadOptions(List(alter.n_options, alter.options), &role, conversion));
  return role;
}

DropRole ToDropRole(const PgQuery__DropRoleStmt& drop) {
  return {ToRoleNames(List(drop.n_roles, drop.roles)), drop.missing_ok != 0};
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
