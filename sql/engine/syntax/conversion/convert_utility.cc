// COMMENT, LOCK, DISCARD, LISTEN, NOTIFY, SET CONSTRAINTS and the maintenance commands.
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "sql/engine/syntax/conversion/convert_table.h"
#include "sql/engine/syntax/conversion/feature_names.h"
#include "sql/engine/types/error.h"

namespace sql::syntax {
namespace {

std::vector<Name> ToNames(PgNodes relations, Conversion* conversion) {
  std::vector<Name> names;
  names.reserve(relations.size());
  for (const PgQuery__Node* node : relations) names.push_back(ToName(*node->range_var, conversion));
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

LockTable ToLockTable(const PgQuery__LockStmt& lock, Conversion* conversion) {
  std::vector<bool> only;
  for (const PgQuery__Node* node : List(lock.n_relations, lock.relations))
    only.push_back(node->range_var->inh == 0);
  return {.tables = ToNames(List(lock.n_relations, lock.relations), conversion),
          .mode = static_cast<LockTable::Mode>(lock.mode - 1),  // PostgreSQL counts from 1.
          .nowait = lock.nowait != 0,
          .only = std::move(only)};
}

SetConstraints ToSetConstraints(const PgQuery__ConstraintsSetStmt& set, Conversion* conversion) {
  return {.names = ToNames(List(set.n_constraints, set.constraints), conversion),
          .deferred = set.deferred != 0};
}

Comment::On CommentedPart(PgQuery__ObjectType type) {
  switch (type) {
    case PG_QUERY__OBJECT_TYPE__OBJECT_COLUMN:
      return Comment::On::kColumn;
    case PG_QUERY__OBJECT_TYPE__OBJECT_TABCONSTRAINT:
    case PG_QUERY__OBJECT_TYPE__OBJECT_DOMCONSTRAINT:
      return Comment::On::kConstraint;
    case PG_QUERY__OBJECT_TYPE__OBJECT_POLICY:
      return Comment::On::kPolicy;
    case PG_QUERY__OBJECT_TYPE__OBJECT_TRIGGER:
      return Comment::On::kTrigger;
    case PG_QUERY__OBJECT_TYPE__OBJECT_ROLE:
      return Comment::On::kRole;
    default:
      return Comment::On::kObject;
  }
}

absl::StatusOr<Comment> ToComment(const PgQuery__CommentStmt& written, absl::string_view text,
                                  Conversion* conversion) {
  Comment comment{.on = CommentedPart(written.objtype), .text = written.comment};
  if (comment.on == Comment::On::kObject) {
    ASSIGN_OR_RETURN(comment.kind, ToObjectKind(written.objtype, text));
  }
  if (written.object->node_case == PG_QUERY__NODE__NODE_STRING) {
    comment.name = written.object->string->sval;
    return comment;
  }
  const PgQuery__Node* object = written.object;
  if (written.objtype == PG_QUERY__OBJECT_TYPE__OBJECT_DOMCONSTRAINT) {
    comment.kind = ObjectKind::kDomain;
    comment.name = object->list->items[1]->string->sval;
    object = object->list->items[0];
  }
  if (object->node_case == PG_QUERY__NODE__NODE_TYPE_NAME) {
    ASSIGN_OR_RETURN(comment.relation, ToObjectName(*object, conversion));
    return comment;
  }
  Name parts = ToStrings(List(written.object->list->n_items, written.object->list->items));
  if (comment.on != Comment::On::kObject) {
    if (parts.size() < 2) return SqlError(sqlstate::kSyntaxError, "column name must be qualified");
    comment.name = std::move(parts.back());
    parts.pop_back();
  }
  ASSIGN_OR_RETURN(comment.relation, ToRelationName(std::move(parts), conversion));
  return comment;
}

absl::StatusOr<Do> ToDo(const PgQuery__DoStmt& written, Conversion* conversion) {
  Do block;
  for (const PgQuery__Node* node : List(written.n_args, written.args)) {
    ASSIGN_OR_RETURN(std::string value, OptionValue(*node->def_elem, conversion));
    if (absl::string_view(node->def_elem->defname) == "as") {
      block.body = std::move(value);
    } else if (value != "plpgsql") {
      return NotSupported("the language " + value);
    }
  }
  return block;
}

}  // namespace

absl::StatusOr<Statement::Node> ToUtility(const PgQuery__Node& node, absl::string_view text,
                                          Conversion* conversion) {
  switch (node.node_case) {
    case PG_QUERY__NODE__NODE_DISCARD_STMT:
      return ToDiscard(node.discard_stmt->target);
    case PG_QUERY__NODE__NODE_LOCK_STMT:
      return ToLockTable(*node.lock_stmt, conversion);
    case PG_QUERY__NODE__NODE_DO_STMT:
      return ToDo(*node.do_stmt, conversion);
    case PG_QUERY__NODE__NODE_UNLISTEN_STMT:
      return ChannelCommand{ChannelCommand::Kind::kUnlisten, node.unlisten_stmt->conditionname};
    case PG_QUERY__NODE__NODE_LISTEN_STMT:
      return ChannelCommand{ChannelCommand::Kind::kListen, node.listen_stmt->conditionname};
    case PG_QUERY__NODE__NODE_NOTIFY_STMT:
      return ChannelCommand{ChannelCommand::Kind::kNotify, node.notify_stmt->conditionname,
                            node.notify_stmt->payload};
    case PG_QUERY__NODE__NODE_CONSTRAINTS_SET_STMT:
      return ToSetConstraints(*node.constraints_set_stmt, conversion);
    case PG_QUERY__NODE__NODE_CHECK_POINT_STMT:
      return Maintenance{.tag = "CHECKPOINT"};
    case PG_QUERY__NODE__NODE_COMMENT_STMT: {
      ASSIGN_OR_RETURN(Comment comment, ToComment(*node.comment_stmt, text, conversion));
      return MakeSchemaChange("COMMENT", {std::move(comment)});
    }
    case PG_QUERY__NODE__NODE_VACUUM_STMT:
    case PG_QUERY__NODE__NODE_REINDEX_STMT:
    case PG_QUERY__NODE__NODE_CLUSTER_STMT:
      return ToMaintenance(node, conversion);
    case PG_QUERY__NODE__NODE_CREATE_ROLE_STMT:
    case PG_QUERY__NODE__NODE_ALTER_ROLE_STMT:
    case PG_QUERY__NODE__NODE_DROP_ROLE_STMT:
      return ToRoleStatement(node, conversion);
    default:
      return NotSupported(FeatureOf(node, text), 0);
  }
}

}  // namespace sql::syntax
