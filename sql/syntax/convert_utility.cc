// COMMENT, LOCK, DISCARD, SET CONSTRAINTS and the maintenance commands.
#include <vector>

#include "sql/syntax/convert.h"
#include "sql/types/error.h"

namespace sql::syntax {
namespace {

std::vector<Name> ToNames(PgNodes relations) {
  std::vector<Name> names;
  names.reserve(relations.size());
  for (const PgQuery__Node* node : relations) names.push_back(ToName(*node->range_var));
  return names;
}

Discard ToDiscard(PgQuery__DiscardMode mode) {
  switch (mode) {
    case PG_QUERY__DISCARD_MODE__DISCARD_PLANS:
      return {Discard::Kind::kPlans, "DISCARD PLANS"};
    case PG_QUERY__DISCARD_MODE__DISCARD_SEQUENCES:
      return {Discard::Kind::kSequences, "DISCARD SEQUENCES"};
    case PG_QUERY__DISCARD_MODE__DISCARD_TEMP:
      return {Discard::Kind::kTemp, "DISCARD TEMP"};
    default:
      return {Discard::Kind::kAll, "DISCARD ALL"};
  }
}

LockTable ToLockTable(const PgQuery__LockStmt& lock) {
  return {.tables = ToNames(List(lock.n_relations, lock.relations)),
          .mode = static_cast<LockTable::Mode>(lock.mode - 1),  // PostgreSQL counts from 1.
          .nowait = lock.nowait != 0};
}

SetConstraints ToSetConstraints(const PgQuery__ConstraintsSetStmt& set) {
  return {.names = ToNames(List(set.n_constraints, set.constraints)),
          .deferred = set.deferred != 0};
}

}  // namespace

absl::StatusOr<Statement::Node> ToUtility(const PgQuery__Node& node, absl::string_view text,
                                          Conversion* conversion) {
  switch (node.node_case) {
    case PG_QUERY__NODE__NODE_DISCARD_STMT:
      return ToDiscard(node.discard_stmt->target);
    case PG_QUERY__NODE__NODE_LOCK_STMT:
      return ToLockTable(*node.lock_stmt);
    case PG_QUERY__NODE__NODE_UNLISTEN_STMT:
      return Unlisten{};
    case PG_QUERY__NODE__NODE_CONSTRAINTS_SET_STMT:
      return ToSetConstraints(*node.constraints_set_stmt);
    case PG_QUERY__NODE__NODE_CHECK_POINT_STMT:
      return Maintenance{.tag = "CHECKPOINT"};
    case PG_QUERY__NODE__NODE_COMMENT_STMT:
      return Comment{};
    case PG_QUERY__NODE__NODE_VACUUM_STMT:
      if (node.vacuum_stmt->is_vacuumcmd) return Maintenance{.tag = "VACUUM"};
      return Maintenance{.tag = "ANALYZE", .analyze = true};
    case PG_QUERY__NODE__NODE_REINDEX_STMT:
      return Maintenance{.tag = "REINDEX"};
    case PG_QUERY__NODE__NODE_CLUSTER_STMT:
      return Maintenance{.tag = "CLUSTER"};
    case PG_QUERY__NODE__NODE_CREATE_ROLE_STMT:
    case PG_QUERY__NODE__NODE_ALTER_ROLE_STMT:
    case PG_QUERY__NODE__NODE_DROP_ROLE_STMT:
      return ToRoleStatement(node, conversion);
    default:
      return NotSupported(FeatureOf(text), 0);
  }
}

}  // namespace sql::syntax
