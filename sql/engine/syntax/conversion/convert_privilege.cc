// GRANT, REVOKE, ALTER DEFAULT PRIVILEGES, the statements on policies, and REASSIGN and DROP OWNED.
#include "runtime/base/status_macros.h"
#include "sql/engine/syntax/conversion/convert.h"
#include "sql/engine/syntax/conversion/convert_routine.h"
#include "sql/engine/syntax/conversion/convert_table.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/format.h"

namespace sql::syntax {
namespace {

absl::StatusOr<GrantPrivileges::On> ToGrantedKind(PgQuery__ObjectType type) {
  using On = GrantPrivileges::On;
  constexpr std::pair<PgQuery__ObjectType, On> kKinds[] = {
      {PG_QUERY__OBJECT_TYPE__OBJECT_TABLE, On::kTable},
      {PG_QUERY__OBJECT_TYPE__OBJECT_SEQUENCE, On::kSequence},
      {PG_QUERY__OBJECT_TYPE__OBJECT_DATABASE, On::kDatabase},
      {PG_QUERY__OBJECT_TYPE__OBJECT_SCHEMA, On::kSchema},
      {PG_QUERY__OBJECT_TYPE__OBJECT_TYPE, On::kType},
      {PG_QUERY__OBJECT_TYPE__OBJECT_DOMAIN, On::kDomain},
      {PG_QUERY__OBJECT_TYPE__OBJECT_FUNCTION, On::kFunction},
      {PG_QUERY__OBJECT_TYPE__OBJECT_PROCEDURE, On::kProcedure},
      {PG_QUERY__OBJECT_TYPE__OBJECT_ROUTINE, On::kRoutine},
      {PG_QUERY__OBJECT_TYPE__OBJECT_LANGUAGE, On::kLanguage},
      {PG_QUERY__OBJECT_TYPE__OBJECT_PARAMETER_ACL, On::kParameter},
      {PG_QUERY__OBJECT_TYPE__OBJECT_LARGEOBJECT, On::kLargeObject},
  };
  for (const auto& [known, kind] : kKinds) {
    if (known == type) return kind;
  }
  return NotSupported(type == PG_QUERY__OBJECT_TYPE__OBJECT_TABLESPACE
                          ? "a privilege on a tablespace"
                          : "a privilege on a foreign server or its wrapper");
}

absl::StatusOr<GrantPrivileges> ToGrant(const PgQuery__GrantStmt& written, Conversion* conversion) {
  GrantPrivileges grant{.grants = written.is_grant != 0,
                        .grantees = ToRoleNames(List(written.n_grantees, written.grantees)),
                        .grant_option = written.grant_option != 0,
                        .cascade = Cascades(written.behavior)};
  ASSIGN_OR_RETURN(grant.on, ToGrantedKind(written.objtype));
  if (written.targtype == PG_QUERY__GRANT_TARGET_TYPE__ACL_TARGET_ALL_IN_SCHEMA) {
    grant.target = GrantPrivileges::Target::kAllInSchemas;
  }
  if (written.grantor != nullptr) grant.grantor = ToRoleName(written.grantor);
  for (const PgQuery__Node* node : List(written.n_privileges, written.privileges)) {
    const PgQuery__AccessPriv& one = *node->access_priv;
    grant.privileges.push_back({one.priv_name, ToStrings(List(one.n_cols, one.cols))});
  }
  if (grant.privileges.empty()) grant.privileges.push_back({""});
  for (const PgQuery__Node* node : List(written.n_objects, written.objects)) {
    if (grant.on == GrantPrivileges::On::kLargeObject) {
      ASSIGN_OR_RETURN(grant.large_objects.emplace_back(), ToLargeObject(*node));
    } else if (node->node_case == PG_QUERY__NODE__NODE_RANGE_VAR) {
      grant.names.push_back(ToName(*node->range_var, conversion));
    } else if (node->node_case == PG_QUERY__NODE__NODE_OBJECT_WITH_ARGS) {
      ASSIGN_OR_RETURN(
          grant.routines.emplace_back(),
          ToRoutineName(*ToRoutineKind(written.objtype), *node->object_with_args, conversion));
    } else {
      ASSIGN_OR_RETURN(grant.names.emplace_back(), ToObjectName(*node, conversion));
    }
  }
  return grant;
}

absl::StatusOr<GrantPrivileges> ToDefaultGrant(const PgQuery__AlterDefaultPrivilegesStmt& written,
                                               Conversion* conversion) {
  const PgNodes options = List(written.n_options, written.options);
  RETURN_IF_ERROR(RefuseRepeatedOptions(options, conversion));
  ASSIGN_OR_RETURN(GrantPrivileges grant, ToGrant(*written.action, conversion));
  grant.target = GrantPrivileges::Target::kDefaults;
  for (const PgQuery__Node* node : options) {
    const PgQuery__List& list = *node->def_elem->arg->list;
    if (absl::string_view(node->def_elem->defname) == "roles") {
      grant.creators = ToRoleNames(List(list.n_items, list.items));
      continue;
    }
    for (const std::string& schema : ToStrings(List(list.n_items, list.items))) {
      grant.names.push_back({schema});
    }
  }
  return grant;
}

absl::StatusOr<GrantRoles> ToGrantRoles(const PgQuery__GrantRoleStmt& written) {
  GrantRoles grant{.grants = written.is_grant != 0,
                   .members = ToRoleNames(List(written.n_grantee_roles, written.grantee_roles)),
                   .admin_option = written.admin_opt != 0};
  if (written.grantor != nullptr) grant.grantor = ToRoleName(written.grantor);
  for (const PgQuery__Node* node : List(written.n_granted_roles, written.granted_roles)) {
    if (node->access_priv->n_cols > 0 || *node->access_priv->priv_name == '\0') {
      return SqlError(sqlstate::kInvalidGrantOperation,
                      "column names cannot be included in GRANT/REVOKE ROLE");
    }
    grant.roles.emplace_back(node->access_priv->priv_name);
  }
  return grant;
}

// `written` is the node of CREATE POLICY or ALTER POLICY.
template <typename Written>
absl::StatusOr<ChangePolicy> ToPolicy(const Written& written, Conversion* conversion) {
  ChangePolicy policy{.kind = ChangePolicy::Kind::kAlter,
                      .name = written.policy_name,
                      .table = ToName(*written.table, conversion),
                      .roles = ToRoleNames(List(written.n_roles, written.roles))};
  if constexpr (requires { written.cmd_name; }) {
    policy.kind = ChangePolicy::Kind::kCreate;
    policy.command = written.cmd_name;
    policy.permissive = written.permissive != 0;
  }
  ASSIGN_OR_RETURN(policy.using_text, ToExpressionText(written.qual, conversion));
  ASSIGN_OR_RETURN(policy.check_text, ToExpressionText(written.with_check, conversion));
  return policy;
}

absl::StatusOr<ChangePolicy> ToDropPolicy(const PgQuery__DropStmt& written,
                                          Conversion* conversion) {
  const PgQuery__List& list = *written.objects[0]->list;
  Name parts = ToStrings(List(list.n_items, list.items));
  ChangePolicy policy{.kind = ChangePolicy::Kind::kDrop,
                      .name = parts.back(),
                      .table = {},
                      .if_exists = written.missing_ok != 0};
  parts.pop_back();
  ASSIGN_OR_RETURN(policy.table, ToRelationName(std::move(parts), conversion));
  return policy;
}

template <typename Node>
absl::StatusOr<Statement::Node> OfPrivileges(const char* tag, absl::StatusOr<Node> node) {
  RETURN_IF_ERROR(node.status());
  return MakeSchemaChange(tag, {PrivilegeStatement{*std::move(node)}});
}

}  // namespace

// The grammar reads a number beyond int4 as a float.
absl::StatusOr<uint32_t> ToLargeObject(const PgQuery__Node& number) {
  if (number.node_case == PG_QUERY__NODE__NODE_INTEGER)
    return static_cast<uint32_t>(number.integer->ival);
  ASSIGN_OR_RETURN(const Datum oid, FromText({TypeId::kOid}, number.float_->fval, {}));
  return static_cast<uint32_t>(oid.integer());
}

bool IsPrivilegeStatement(const PgQuery__Node& node) {
  switch (node.node_case) {
    case PG_QUERY__NODE__NODE_GRANT_STMT:
    case PG_QUERY__NODE__NODE_GRANT_ROLE_STMT:
    case PG_QUERY__NODE__NODE_ALTER_DEFAULT_PRIVILEGES_STMT:
    case PG_QUERY__NODE__NODE_CREATE_POLICY_STMT:
    case PG_QUERY__NODE__NODE_ALTER_POLICY_STMT:
    case PG_QUERY__NODE__NODE_REASSIGN_OWNED_STMT:
    case PG_QUERY__NODE__NODE_DROP_OWNED_STMT:
      return true;
    case PG_QUERY__NODE__NODE_DROP_STMT:
      return node.drop_stmt->remove_type == PG_QUERY__OBJECT_TYPE__OBJECT_POLICY;
    case PG_QUERY__NODE__NODE_RENAME_STMT:
      return node.rename_stmt->rename_type == PG_QUERY__OBJECT_TYPE__OBJECT_POLICY;
    default:
      return false;
  }
}

absl::StatusOr<Statement::Node> ToPrivilegeStatement(const PgQuery__Node& node,
                                                     Conversion* conversion) {
  switch (node.node_case) {
    case PG_QUERY__NODE__NODE_GRANT_STMT:
      return OfPrivileges(node.grant_stmt->is_grant ? "GRANT" : "REVOKE",
                          ToGrant(*node.grant_stmt, conversion));
    case PG_QUERY__NODE__NODE_GRANT_ROLE_STMT:
      return OfPrivileges(node.grant_role_stmt->is_grant ? "GRANT ROLE" : "REVOKE ROLE",
                          ToGrantRoles(*node.grant_role_stmt));
    case PG_QUERY__NODE__NODE_ALTER_DEFAULT_PRIVILEGES_STMT:
      return OfPrivileges("ALTER DEFAULT PRIVILEGES",
                          ToDefaultGrant(*node.alter_default_privileges_stmt, conversion));
    case PG_QUERY__NODE__NODE_CREATE_POLICY_STMT:
      return OfPrivileges("CREATE POLICY", ToPolicy(*node.create_policy_stmt, conversion));
    case PG_QUERY__NODE__NODE_ALTER_POLICY_STMT:
      return OfPrivileges("ALTER POLICY", ToPolicy(*node.alter_policy_stmt, conversion));
    case PG_QUERY__NODE__NODE_DROP_STMT:
      return OfPrivileges("DROP POLICY", ToDropPolicy(*node.drop_stmt, conversion));
    case PG_QUERY__NODE__NODE_RENAME_STMT: {
      const PgQuery__RenameStmt& rename = *node.rename_stmt;
      return OfPrivileges<ChangePolicy>("ALTER POLICY",
                                        ChangePolicy{.kind = ChangePolicy::Kind::kRename,
                                                     .name = rename.subname,
                                                     .table = ToName(*rename.relation, conversion),
                                                     .new_name = rename.newname,
                                                     .if_exists = rename.missing_ok != 0});
    }
    case PG_QUERY__NODE__NODE_REASSIGN_OWNED_STMT: {
      const PgQuery__ReassignOwnedStmt& owned = *node.reassign_owned_stmt;
      return OfPrivileges<ChangeOwned>(
          "REASSIGN OWNED",
          ChangeOwned{ToRoleNames(List(owned.n_roles, owned.roles)), ToRoleName(owned.newrole)});
    }
    default: {
      const PgQuery__DropOwnedStmt& owned = *node.drop_owned_stmt;
      return OfPrivileges<ChangeOwned>(
          "DROP OWNED", ChangeOwned{.roles = ToRoleNames(List(owned.n_roles, owned.roles)),
                                    .cascade = Cascades(owned.behavior)});
    }
  }
}

}  // namespace sql::syntax
