// Converts the ALTER statements of all kinds of schema objects.
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/syntax/conversion/convert.h"
#include "sql/engine/syntax/conversion/convert_table.h"
#include "sql/engine/syntax/conversion/feature_names.h"
#include "sql/engine/syntax/scanning/pg_tree.h"
#include "sql/engine/syntax/scanning/tokens.h"
#include "sql/engine/types/error.h"

namespace sql::syntax {
namespace {

absl::StatusOr<AlterTable::Action> ToAddColumn(const PgQuery__AlterTableCmd& command,
                                               Conversion* conversion) {
  AlterTable::AddColumn add{.column = {}, .if_not_exists = command.missing_ok != 0};
  ASSIGN_OR_RETURN(add.column,
                   ToColumnDefinition(*command.def->column_def, &add.constraints, conversion));
  return add;
}

absl::StatusOr<AlterTable::Action> ToSetDefault(const char* column, PgQuery__Node* value,
                                                Conversion* conversion) {
  AlterTable::SetDefault set{.column = column, .value = {}};
  if (value != nullptr) {
    ASSIGN_OR_RETURN(set.value, ToExpression(value, conversion));
    ASSIGN_OR_RETURN(set.text, TextOf(value));
  }
  return set;
}

absl::StatusOr<AlterTable::Action> ToSetType(const PgQuery__ColumnDef& written, const char* column,
                                             Conversion* conversion) {
  AlterTable::SetType set;
  ASSIGN_OR_RETURN(set.column, ToColumnDefinition(written, nullptr, conversion));
  set.column.name = column;
  ASSIGN_OR_RETURN(set.using_text, ToExpressionText(written.raw_default, conversion));
  return set;
}

absl::StatusOr<AlterTable::Action> ToAddIdentity(const PgQuery__AlterTableCmd& command,
                                                 Conversion* conversion) {
  const PgQuery__Constraint& written = *command.def->constraint;
  AlterTable::AddIdentity add{.column = command.name, .always = *written.generated_when == 'a'};
  ASSIGN_OR_RETURN(add.options,
                   ToSequenceOptions(List(written.n_options, written.options), conversion));
  return add;
}

absl::StatusOr<AlterTable::Action> ToSetIdentity(const PgQuery__AlterTableCmd& command,
                                                 Conversion* conversion) {
  const PgNodes options = List(command.def->list->n_items, command.def->list->items);
  AlterTable::SetIdentity set{.column = command.name};
  ASSIGN_OR_RETURN(set.options, ToSequenceOptions(options, conversion));
  for (const PgQuery__Node* node : options) {
    const PgQuery__DefElem& option = *node->def_elem;
    if (absl::string_view(option.defname) == "generated")
      set.always = option.arg->integer->ival == 'a';
  }
  return set;
}

absl::StatusOr<AlterTable::Action> ToPartitionAction(const PgQuery__AlterTableCmd& command,
                                                     Conversion* conversion) {
  const PgQuery__PartitionCmd& written = *command.def->partition_cmd;
  Name partition = ToName(*written.name, conversion);
  if (command.subtype != PG_QUERY__ALTER_TABLE_TYPE__AT_AttachPartition) {
    return AlterTable::DetachPartition{
        std::move(partition), written.concurrent != 0,
        command.subtype == PG_QUERY__ALTER_TABLE_TYPE__AT_DetachPartitionFinalize};
  }
  AlterTable::AttachPartition attach{std::move(partition)};
  if (written.bound != nullptr) {
    ASSIGN_OR_RETURN(attach.bound, ToPartitionValues(*written.bound, conversion));
  }
  return attach;
}

absl::StatusOr<AlterTable::Action> ToRowSecurity(const PgQuery__AlterTableCmd& command,
                                                 int position) {
  switch (command.subtype) {
    case PG_QUERY__ALTER_TABLE_TYPE__AT_EnableRowSecurity:
      return AlterTable::SetRowSecurity{};
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DisableRowSecurity:
      return AlterTable::SetRowSecurity{.on = false};
    case PG_QUERY__ALTER_TABLE_TYPE__AT_ForceRowSecurity:
      return AlterTable::SetRowSecurity{.force = true};
    case PG_QUERY__ALTER_TABLE_TYPE__AT_NoForceRowSecurity:
      return AlterTable::SetRowSecurity{.force = true, .on = false};
    default:
      return NotSupported(FeatureOf(command.subtype), position);
  }
}

absl::StatusOr<AlterTable::Action> ToHint(const PgQuery__AlterTableCmd& command, int position,
                                          Conversion* conversion) {
  using Hint = AlterTable::Hint;
  const auto with_parameters = [&](Hint::Kind kind) -> absl::StatusOr<AlterTable::Action> {
    const PgQuery__List& options = *command.def->list;
    Hint hint{kind, command.name};
    ASSIGN_OR_RETURN(hint.parameters, ToStorage(List(options.n_items, options.items), conversion));
    return hint;
  };
  switch (command.subtype) {
    case PG_QUERY__ALTER_TABLE_TYPE__AT_SetStatistics:
      if (*command.name == '\0') {
        return Hint{Hint::Kind::kStatistics,
                    "",
                    absl::StrCat(command.def->integer->ival),
                    {{"column number", absl::StrCat(command.num), position}}};
      }
      return Hint{Hint::Kind::kStatistics, command.name, absl::StrCat(command.def->integer->ival)};
    case PG_QUERY__ALTER_TABLE_TYPE__AT_SetOptions:
      return with_parameters(Hint::Kind::kColumnOptions);
    case PG_QUERY__ALTER_TABLE_TYPE__AT_ResetRelOptions:
      return with_parameters(Hint::Kind::kResetParameters);
    case PG_QUERY__ALTER_TABLE_TYPE__AT_SetStorage:
      return Hint{Hint::Kind::kStorage, command.name, command.def->string->sval};
    case PG_QUERY__ALTER_TABLE_TYPE__AT_SetCompression:
      return Hint{Hint::Kind::kCompression, command.name, command.def->string->sval};
    case PG_QUERY__ALTER_TABLE_TYPE__AT_ClusterOn:
      return Hint{Hint::Kind::kClusterOn, "", command.name};
    case PG_QUERY__ALTER_TABLE_TYPE__AT_SetUnLogged:
      return Hint{Hint::Kind::kUnlogged};
    case PG_QUERY__ALTER_TABLE_TYPE__AT_ReplicaIdentity:
      return AlterTable::SetReplicaIdentity{*command.def->replica_identity_stmt->identity_type,
                                            command.def->replica_identity_stmt->name};
    case PG_QUERY__ALTER_TABLE_TYPE__AT_SetTableSpace:
      RETURN_IF_ERROR(CheckTablespace(command.name, position));
      return Hint{};
    case PG_QUERY__ALTER_TABLE_TYPE__AT_SetAccessMethod:
      RETURN_IF_ERROR(CheckTableMethod(command.name, position));
      return Hint{};
    case PG_QUERY__ALTER_TABLE_TYPE__AT_ResetOptions:
    case PG_QUERY__ALTER_TABLE_TYPE__AT_SetLogged:
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DropCluster:
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DropOids:
      return Hint{Hint::Kind::kNothing, command.name};
    default:
      return ToRowSecurity(command, position);
  }
}

absl::StatusOr<AlterTable::Action> ToAction(const PgQuery__AlterTableCmd& command, int position,
                                            Conversion* conversion) {
  if (auto triggers = ToSetTriggers(command)) return *std::move(triggers);
  switch (command.subtype) {
    case PG_QUERY__ALTER_TABLE_TYPE__AT_AddColumn:
      return ToAddColumn(command, conversion);
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DropColumn:
      return AlterTable::DropColumn{command.name, command.missing_ok != 0,
                                    Cascades(command.behavior)};
    case PG_QUERY__ALTER_TABLE_TYPE__AT_ColumnDefault:
      return ToSetDefault(command.name, command.def, conversion);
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
      return AlterTable::DropConstraint{command.name, command.missing_ok != 0,
                                        Cascades(command.behavior)};
    case PG_QUERY__ALTER_TABLE_TYPE__AT_SetRelOptions: {
      const PgQuery__List& options = *command.def->list;
      ASSIGN_OR_RETURN(std::vector<StorageParameter> storage,
                       ToStorage(List(options.n_items, options.items), conversion));
      return AlterTable::SetStorage{std::move(storage)};
    }
    case PG_QUERY__ALTER_TABLE_TYPE__AT_SetIdentity:
      return ToSetIdentity(command, conversion);
    case PG_QUERY__ALTER_TABLE_TYPE__AT_AddIdentity:
      return ToAddIdentity(command, conversion);
    case PG_QUERY__ALTER_TABLE_TYPE__AT_AlterColumnType:
      return ToSetType(*command.def->column_def, command.name, conversion);
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DropExpression:
      return AlterTable::DropExpression{command.name, command.missing_ok != 0};
    case PG_QUERY__ALTER_TABLE_TYPE__AT_ValidateConstraint:
      return AlterTable::ValidateConstraint{command.name};
    case PG_QUERY__ALTER_TABLE_TYPE__AT_AlterConstraint: {
      const PgQuery__Constraint& written = *command.def->constraint;
      return AlterTable::AlterConstraint{written.conname,
                                         {written.deferrable != 0, written.initdeferred != 0}};
    }
    case PG_QUERY__ALTER_TABLE_TYPE__AT_AddInherit:
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DropInherit:
      return AlterTable::SetParent{ToName(*command.def->range_var, conversion),
                                   command.subtype == PG_QUERY__ALTER_TABLE_TYPE__AT_AddInherit};
    case PG_QUERY__ALTER_TABLE_TYPE__AT_ChangeOwner:
      return AlterTable::SetOwner{ToRoleName(command.newowner)};
    case PG_QUERY__ALTER_TABLE_TYPE__AT_DropIdentity:
      return AlterTable::DropIdentity{.column = command.name, .if_exists = command.missing_ok != 0};
    default:
      return ToHint(command, position, conversion);
  }
}

// Builds one ALTER statement from any of the parser's nodes for it.
class AlterReader {
 public:
  AlterReader(absl::string_view text, Conversion* conversion)
      : text_(text), conversion_(conversion) {}

  template <typename Written>
  absl::StatusOr<AlterTable> Convert(const Written& written) {
    RETURN_IF_ERROR(Read(written));
    if constexpr (requires {
                    written.relation;
                    written.missing_ok;
                  }) {
      alter_.if_exists = written.missing_ok != 0;
    }
    return std::move(alter_);
  }

 private:
  // The parser puts a relation's name in `relation`, and any other name in `object`.
  absl::Status ReadTarget(PgQuery__ObjectType type, const PgQuery__RangeVar* relation,
                          const PgQuery__Node* object = nullptr) {
    ASSIGN_OR_RETURN(alter_.kind, ToObjectKind(type, text_));
    if (relation != nullptr) {
      alter_.table = ToName(*relation, conversion_);
      alter_.position = conversion_->At(relation->location);
      alter_.only = relation->inh == 0 && alter_.kind == ObjectKind::kTable;
    } else if (object != nullptr) {
      ASSIGN_OR_RETURN(alter_.table, ToObjectName(*object, conversion_));
    }
    return absl::OkStatus();
  }

  absl::Status Add(absl::StatusOr<AlterTable::Action> action) {
    RETURN_IF_ERROR(action.status());
    alter_.actions.push_back(*std::move(action));
    return absl::OkStatus();
  }

  absl::Status Read(const PgQuery__AlterTableStmt& written) {
    RETURN_IF_ERROR(ReadTarget(written.objtype, written.relation));
    for (const PgQuery__Node* node : List(written.n_cmds, written.cmds)) {
      const PgQuery__AlterTableCmd& command = *node->alter_table_cmd;
      const bool on_partition =
          command.def != nullptr && command.def->node_case == PG_QUERY__NODE__NODE_PARTITION_CMD;
      RETURN_IF_ERROR(Add(on_partition ? ToPartitionAction(command, conversion_)
                                       : ToAction(command, alter_.position, conversion_)));
    }
    return absl::OkStatus();
  }

  absl::Status Read(const PgQuery__RenameStmt& written) {
    switch (written.rename_type) {
      case PG_QUERY__OBJECT_TYPE__OBJECT_COLUMN:
      case PG_QUERY__OBJECT_TYPE__OBJECT_ATTRIBUTE:
        RETURN_IF_ERROR(ReadTarget(written.relation_type, written.relation));
        return Add(AlterTable::RenameColumn{written.subname, written.newname});
      case PG_QUERY__OBJECT_TYPE__OBJECT_TABCONSTRAINT:
      case PG_QUERY__OBJECT_TYPE__OBJECT_DOMCONSTRAINT:
        RETURN_IF_ERROR(ReadTarget(written.relation != nullptr
                                       ? PG_QUERY__OBJECT_TYPE__OBJECT_TABLE
                                       : PG_QUERY__OBJECT_TYPE__OBJECT_DOMAIN,
                                   written.relation, written.object));
        return Add(AlterTable::RenameConstraint{written.subname, written.newname});
      default:
        RETURN_IF_ERROR(ReadTarget(written.rename_type, written.relation, written.object));
        if (alter_.table.empty()) alter_.table = {written.subname};  // A schema or a database.
        return Add(AlterTable::RenameTable{written.newname});
    }
  }

  absl::Status Read(const PgQuery__AlterObjectSchemaStmt& written) {
    RETURN_IF_ERROR(ReadTarget(written.object_type, written.relation, written.object));
    return Add(AlterTable::SetSchema{written.newschema});
  }

  absl::Status Read(const PgQuery__AlterOwnerStmt& written) {
    RETURN_IF_ERROR(ReadTarget(written.object_type, written.relation, written.object));
    return Add(AlterTable::SetOwner{ToRoleName(written.newowner)});
  }

  absl::Status Read(const PgQuery__AlterSeqStmt& written) {
    RETURN_IF_ERROR(ReadTarget(PG_QUERY__OBJECT_TYPE__OBJECT_SEQUENCE, written.sequence));
    alter_.if_exists = written.missing_ok != 0;
    return Add(ToSequenceOptions(List(written.n_options, written.options), conversion_));
  }

  absl::Status Read(const PgQuery__AlterEnumStmt& written) {
    alter_.kind = ObjectKind::kType;
    ASSIGN_OR_RETURN(
        alter_.table,
        ToRelationName(ToStrings(List(written.n_type_name, written.type_name)), conversion_));
    // The tree does not tell an empty label from a missing one, but the keyword before the last
    // does.
    ASSIGN_OR_RETURN(const std::vector<SourceToken> tokens, Tokenize(std::string(text_)));
    const PgQuery__Token keyword = tokens[tokens.size() - 2].kind;
    if (keyword == PG_QUERY__TOKEN__TO)
      return Add(AlterTable::RenameLabel{written.old_val, written.new_val});
    AlterTable::AddLabel add{.label = written.new_val,
                             .after = written.new_val_is_after != 0,
                             .if_not_exists = written.skip_if_new_val_exists != 0};
    if (keyword == PG_QUERY__TOKEN__BEFORE || keyword == PG_QUERY__TOKEN__AFTER) {
      add.neighbor = written.new_val_neighbor;
    }
    return Add(std::move(add));
  }

  absl::Status Read(const PgQuery__AlterDomainStmt& written) {
    alter_.kind = ObjectKind::kDomain;
    ASSIGN_OR_RETURN(
        alter_.table,
        ToRelationName(ToStrings(List(written.n_type_name, written.type_name)), conversion_));
    switch (*written.subtype) {
      case 'T':
        return Add(ToSetDefault(kDomainColumn, written.def, conversion_));
      case 'N':
      case 'O':
        return Add(AlterTable::SetNotNull{kDomainColumn, *written.subtype == 'O'});
      case 'X':
        return Add(AlterTable::DropConstraint{written.name, written.missing_ok != 0});
      case 'V':
        return Add(AlterTable::ValidateConstraint{written.name});
      default: {
        ASSIGN_OR_RETURN(Constraint check, ToConstraint(*written.def->constraint, "", conversion_));
        return Add(AlterTable::AddConstraint{std::move(check)});
      }
    }
  }

  const absl::string_view text_;
  Conversion* const conversion_;
  AlterTable alter_;
};

}  // namespace

absl::StatusOr<AlterTable> ToAlter(const PgQuery__Node& node, absl::string_view text,
                                   Conversion* conversion) {
  AlterReader reader(text, conversion);
  switch (node.node_case) {
    case PG_QUERY__NODE__NODE_RENAME_STMT:
      return reader.Convert(*node.rename_stmt);
    case PG_QUERY__NODE__NODE_ALTER_OBJECT_SCHEMA_STMT:
      return reader.Convert(*node.alter_object_schema_stmt);
    case PG_QUERY__NODE__NODE_ALTER_OWNER_STMT:
      return reader.Convert(*node.alter_owner_stmt);
    case PG_QUERY__NODE__NODE_ALTER_SEQ_STMT:
      return reader.Convert(*node.alter_seq_stmt);
    case PG_QUERY__NODE__NODE_ALTER_ENUM_STMT:
      return reader.Convert(*node.alter_enum_stmt);
    case PG_QUERY__NODE__NODE_ALTER_DOMAIN_STMT:
      return reader.Convert(*node.alter_domain_stmt);
    default:
      return reader.Convert(*node.alter_table_stmt);
  }
}

}  // namespace sql::syntax
