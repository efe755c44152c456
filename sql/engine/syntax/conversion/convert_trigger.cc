// Converts CREATE, ALTER and DROP TRIGGER, and the actions of ALTER TABLE for triggers.
#include <optional>
#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/syntax/conversion/convert_table.h"
#include "sql/engine/types/error.h"

namespace sql::syntax {
namespace {

absl::StatusOr<CreateTrigger> ToCreateTrigger(const PgQuery__CreateTrigStmt& written,
                                              Conversion* conversion) {
  CreateTrigger create{.name = written.trigname,
                       .table = ToName(*written.relation, conversion),
                       .replace = written.replace != 0,
                       .timing = static_cast<unsigned>(written.timing),
                       .events = static_cast<unsigned>(written.events),
                       .for_each_row = written.row != 0,
                       .columns = ToStrings(List(written.n_columns, written.columns)),
                       .arguments = ToStrings(List(written.n_args, written.args)),
                       .constraint = written.isconstraint != 0,
                       .deferrable = written.deferrable != 0,
                       .initially_deferred = written.initdeferred != 0};
  for (const PgQuery__Node* node : List(written.n_transition_rels, written.transition_rels)) {
    const PgQuery__TriggerTransition& item = *node->trigger_transition;
    if (item.is_table == 0) return NotSupported("naming a row in REFERENCING");
    create.transition_tables.push_back({item.name, item.is_new != 0});
  }
  ASSIGN_OR_RETURN(create.condition_text, ToExpressionText(written.when_clause, conversion));
  ASSIGN_OR_RETURN(
      create.function,
      ToRelationName(ToStrings(List(written.n_funcname, written.funcname)), conversion));
  if (written.constrrel != nullptr) create.from_table = ToName(*written.constrrel, conversion);
  return create;
}

}  // namespace

std::optional<AlterTable::SetTriggers> ToSetTriggers(const PgQuery__AlterTableCmd& command) {
  using Mode = AlterTable::SetTriggers::Mode;
  switch (command.subtype) {
    case PG_QUERY__ALTER_TABLE_TYPE__AT_EnableTrig:
    case PG_QUERY__ALTER_TABLE_TYPE__AT_EnableTrigUser:
      return AlterTable::SetTriggers{Mode::kEnable, command.name};
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DisableTrig:
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DisableTrigUser:
      return AlterTable::SetTriggers{Mode::kDisable, command.name};
    case PG_QUERY__ALTER_TABLE_TYPE__AT_EnableReplicaTrig:
      return AlterTable::SetTriggers{Mode::kReplica, command.name};
    case PG_QUERY__ALTER_TABLE_TYPE__AT_EnableAlwaysTrig:
      return AlterTable::SetTriggers{Mode::kAlways, command.name};
    case PG_QUERY__ALTER_TABLE_TYPE__AT_EnableTrigAll:
      return AlterTable::SetTriggers{.mode = Mode::kEnable, .all = true};
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DisableTrigAll:
      return AlterTable::SetTriggers{.mode = Mode::kDisable, .all = true};
    default:
      return std::nullopt;
  }
}

bool IsTriggerStatement(const PgQuery__Node& node) {
  constexpr PgQuery__ObjectType kTrigger = PG_QUERY__OBJECT_TYPE__OBJECT_TRIGGER;
  if (node.node_case == PG_QUERY__NODE__NODE_DROP_STMT)
    return node.drop_stmt->remove_type == kTrigger;
  if (node.node_case == PG_QUERY__NODE__NODE_RENAME_STMT)
    return node.rename_stmt->rename_type == kTrigger;
  return node.node_case == PG_QUERY__NODE__NODE_CREATE_TRIG_STMT;
}

absl::StatusOr<Statement::Node> ToTriggerStatement(const PgQuery__Node& node,
                                                   Conversion* conversion) {
  if (node.node_case == PG_QUERY__NODE__NODE_CREATE_TRIG_STMT) {
    ASSIGN_OR_RETURN(CreateTrigger create, ToCreateTrigger(*node.create_trig_stmt, conversion));
    return MakeSchemaChange("CREATE TRIGGER", {std::move(create)});
  }
  if (node.node_case == PG_QUERY__NODE__NODE_RENAME_STMT) {
    const PgQuery__RenameStmt& rename = *node.rename_stmt;
    return MakeSchemaChange("ALTER TRIGGER", {RenameTrigger{ToName(*rename.relation, conversion),
                                                            rename.subname, rename.newname}});
  }
  // The parser appends the trigger's name to that of the table.
  const PgQuery__List& list = *node.drop_stmt->objects[0]->list;
  Name parts = ToStrings(List(list.n_items, list.items));
  DropTrigger drop{.table = {}, .name = parts.back(), .if_exists = node.drop_stmt->missing_ok != 0};
  parts.pop_back();
  ASSIGN_OR_RETURN(drop.table, ToRelationName(std::move(parts), conversion));
  return MakeSchemaChange("DROP TRIGGER", {std::move(drop)});
}

}  // namespace sql::syntax
