// Converts ALTER TABLE.
#include "runtime/status_macros.h"
#include "sql/syntax/convert.h"
#include "sql/syntax/convert_table.h"
#include "sql/syntax/feature_names.h"
#include "sql/syntax/pg_tree.h"
#include "sql/types/error.h"

namespace sql::syntax {
namespace {

absl::StatusOr<AlterTable::Action> ToAddColumn(const PgQuery__AlterTableCmd& command,
                                               Conversion* conversion) {
  AlterTable::AddColumn add{.column = {}, .if_not_exists = command.missing_ok != 0};
  ASSIGN_OR_RETURN(add.column,
                   ToColumnDefinition(*command.def->column_def, &add.constraints, conversion));
  return add;
}

absl::StatusOr<AlterTable::Action> ToSetDefault(const PgQuery__AlterTableCmd& command,
                                                Conversion* conversion) {
  AlterTable::SetDefault set{.column = command.name, .value = {}};
  if (command.def != nullptr) {
    ASSIGN_OR_RETURN(set.value, ToExpression(command.def, conversion));
    ASSIGN_OR_RETURN(set.text, TextOf(command.def));
  }
  return set;
}

absl::StatusOr<AlterTable::Action> ToSetGenerated(const PgQuery__AlterTableCmd& command,
                                                  int position) {
  const PgQuery__List& options = *command.def->list;
  const PgQuery__DefElem& first = *options.items[0]->def_elem;
  if (options.n_items > 1 || absl::string_view(first.defname) != "generated") {
    return NotSupported("changing the sequence of an identity column", position);
  }
  return AlterTable::SetGenerated{.column = command.name,
                                  .always = first.arg->integer->ival == 'a'};
}

absl::StatusOr<AlterTable::Action> ToAction(const PgQuery__AlterTableCmd& command, int position,
                                            Conversion* conversion) {
  switch (command.subtype) {
    case PG_QUERY__ALTER_TABLE_TYPE__AT_AddColumn:
      return ToAddColumn(command, conversion);
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DropColumn:
      return AlterTable::DropColumn{.column = command.name, .if_exists = command.missing_ok != 0};
    case PG_QUERY__ALTER_TABLE_TYPE__AT_ColumnDefault:
      return ToSetDefault(command, conversion);
    case PG_QUERY__ALTER_TABLE_TYPE__AT_SetNotNull:
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DropNotNull:
      return AlterTable::SetNotNull{
          .column = command.name,
          .not_null = command.subtype == PG_QUERY__ALTER_TABLE_TYPE__AT_SetNotNull};
    case PG_QUERY__ALTER_TABLE_TYPE__AT_AddConstraint: {
      ASSIGN_OR_RETURN(Constraint constraint,
                       ToConstraint(*command.def->constraint, "", conversion));
      return AlterTable::AddConstraint{std::move(constraint)};
    }
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DropConstraint:
      return AlterTable::DropConstraint{.name = command.name, .if_exists = command.missing_ok != 0};
    case PG_QUERY__ALTER_TABLE_TYPE__AT_SetRelOptions: {
      const PgQuery__List& options = *command.def->list;
      ASSIGN_OR_RETURN(std::vector<StorageParameter> storage,
                       ToStorage(List(options.n_items, options.items), conversion));
      return AlterTable::SetStorage{std::move(storage)};
    }
    case PG_QUERY__ALTER_TABLE_TYPE__AT_SetIdentity:
      return ToSetGenerated(command, position);
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DropIdentity:
      return AlterTable::DropIdentity{.column = command.name, .if_exists = command.missing_ok != 0};
    default:
      return NotSupported(FeatureOf(command.subtype), position);
  }
}

}  // namespace

absl::StatusOr<SchemaCommand::Node> ToAlterTable(const PgQuery__AlterTableStmt& written,
                                                 Conversion* conversion) {
  AlterTable alter{.table = ToName(*written.relation, conversion),
                   .if_exists = written.missing_ok != 0,
                   .actions = {},
                   .position = conversion->At(written.relation->location)};
  for (const PgQuery__Node* node : List(written.n_cmds, written.cmds)) {
    ASSIGN_OR_RETURN(AlterTable::Action action,
                     ToAction(*node->alter_table_cmd, alter.position, conversion));
    alter.actions.push_back(std::move(action));
  }
  return alter;
}

absl::StatusOr<SchemaCommand::Node> ToRename(const PgQuery__RenameStmt& written,
                                             Conversion* conversion) {
  AlterTable alter{.table = ToName(*written.relation, conversion),
                   .if_exists = written.missing_ok != 0,
                   .actions = {},
                   .position = conversion->At(written.relation->location)};
  if (written.rename_type == PG_QUERY__OBJECT_TYPE__OBJECT_TABLE) {
    alter.actions.emplace_back(AlterTable::RenameTable{written.newname});
  } else {
    alter.actions.emplace_back(
        AlterTable::RenameColumn{.from = written.subname, .to = written.newname});
  }
  return alter;
}

}  // namespace sql::syntax
