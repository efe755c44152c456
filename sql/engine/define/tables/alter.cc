// ALTER: finds the object, and applies the actions in PostgreSQL's order.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/numbers.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/layout/across_partitions.h"
#include "sql/engine/define/columns.h"
#include "sql/engine/define/commands.h"
#include "sql/engine/define/definitions.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/names.h"
#include "sql/engine/define/namespaces.h"
#include "sql/engine/define/owners.h"
#include "sql/engine/define/placements/placements.h"
#include "sql/engine/define/tables/alter_descendants.h"
#include "sql/engine/define/tables/bucketing.h"
#include "sql/engine/define/tables/constraints.h"
#include "sql/engine/define/tables/index_methods.h"
#include "sql/engine/define/tables/indexes.h"
#include "sql/engine/define/tables/inheritance.h"
#include "sql/engine/define/tables/inherited_parts.h"
#include "sql/engine/define/tables/partitions.h"
#include "sql/engine/define/tables/storage_hints.h"

namespace sql::define {
namespace {

using syntax::ObjectKind;

template <typename... Actions>
bool IsAnyOf(const AlterTable::Action& action) {
  return (std::holds_alternative<Actions>(action) || ...);
}

// The actions of a statement run in passes, so that one may rely on another that follows it.
enum class Pass : uint8_t {
  kDrop,
  kSetType,
  kAddColumn,
  kNotNull,
  kAddKey,
  kAddConstraint,
  kOther
};

Pass PassOf(const AlterTable::Action& action) {
  if (IsAnyOf<AlterTable::DropColumn, AlterTable::DropConstraint, AlterTable::DropIdentity,
              AlterTable::DropExpression>(action)) {
    return Pass::kDrop;
  }
  if (IsAnyOf<AlterTable::SetType>(action)) return Pass::kSetType;
  if (IsAnyOf<AlterTable::AddColumn>(action)) return Pass::kAddColumn;
  if (const auto* const set = std::get_if<AlterTable::SetDefault>(&action)) {
    return set->text.empty() ? Pass::kDrop : Pass::kOther;
  }
  if (const auto* const set = std::get_if<AlterTable::SetNotNull>(&action)) {
    return set->not_null ? Pass::kNotNull : Pass::kDrop;
  }
  if (const auto* const add = std::get_if<AlterTable::AddConstraint>(&action)) {
    return add->constraint.kind <= syntax::Constraint::Kind::kExclusion ? Pass::kAddKey
                                                                        : Pass::kAddConstraint;
  }
  return Pass::kOther;
}

absl::Status CheckActionAllowed(const AlterTable::Action& action, const Table& object,
                                ObjectKind written) {
  if (IsAnyOf<AlterTable::AddLabel, AlterTable::RenameLabel>(action)) {
    if (object.kind == Table::Kind::kEnum) return absl::OkStatus();
    return Error(sqlstate::kWrongObjectType, object.name, " is not an enum");
  }
  // The grammar limits the actions of ALTER DOMAIN.
  bool allowed = KindOf(object) == ObjectKind::kTable || written == ObjectKind::kDomain ||
                 IsAnyOf<AlterTable::RenameTable, AlterTable::SetSchema, AlterTable::SetOwner,
                         syntax::SequenceOptions>(action);
  if (object.view) allowed |= IsAnyOf<AlterTable::RenameColumn, AlterTable::SetStorage>(action);
  if (const auto* const hint = std::get_if<AlterTable::Hint>(&action)) {
    allowed |= object.is_materialized_view() ||
               (object.view && hint->kind == AlterTable::Hint::Kind::kResetParameters);
    allowed |=
        object.kind == Table::Kind::kSequence && (hint->kind == AlterTable::Hint::Kind::kUnlogged ||
                                                  hint->kind == AlterTable::Hint::Kind::kNothing);
  }
  if (object.is_materialized_view()) allowed |= IsAnyOf<AlterTable::SetReplicaIdentity>(action);
  if (object.kind == Table::Kind::kView) allowed |= IsAnyOf<AlterTable::SetDefault>(action);
  if (object.kind == Table::Kind::kComposite && written == ObjectKind::kType) {
    allowed |= IsAnyOf<AlterTable::AddColumn, AlterTable::DropColumn, AlterTable::SetType,
                       AlterTable::RenameColumn>(action);
  }
  if (allowed) return absl::OkStatus();
  return Error(sqlstate::kWrongObjectType, "this ALTER action cannot be performed on ",
               NameOf(KindOf(object)), " ", Quoted(object.name));
}

// Resolves the expressions that read a column of a new type again from their text, as PostgreSQL
// does, and checks the foreign keys.
absl::Status CheckNewTypes(const Editor& editor, Table* table) {
  const Table& old = *editor.original().FindTable(table->id);
  const auto is_affected = [&](const Definition& expression) {
    return !expression.resolved() ||
           std::ranges::any_of(ColumnsIn(*table, expression), [&old](const Column* column) {
             const std::optional<size_t> before = old.FindColumn(column->id);
             return before && old.columns[*before].type != column->type;
           });
  };
  for (Column& column : table->columns) {
    if (!column.generated() || (column.hidden && !is_affected(column.generation))) continue;
    RETURN_IF_ERROR(column.hidden ? DefineIndexExpression(editor, *table, &column)
                                  : DefineGeneration(editor, *table, &column));
  }
  for (Check& check : table->checks) {
    if (!is_affected(check.condition)) continue;
    ASSIGN_OR_RETURN(StoredExpression stored,
                     StoreCopy(editor, *table, check.condition, *table, kBooleanType));
    check.condition = std::move(stored.definition);
  }
  for (Index& index : table->indexes) {
    if (is_affected(index.predicate)) RETURN_IF_ERROR(DefinePredicate(editor, *table, &index));
    RETURN_IF_ERROR(ChooseClasses(editor, *table, &index));
  }
  for (const ForeignKey& key : table->foreign_keys) {
    RETURN_IF_ERROR(CheckForeignKeyTypes(editor, *table, key));
  }
  for (const Table* other : editor.UsersOf(table->id)) {
    for (const ForeignKey& key : other->foreign_keys) {
      if (key.referenced_table != table->id) continue;
      RETURN_IF_ERROR(CheckForeignKeyTypes(editor, *other, key));
    }
  }
  return absl::OkStatus();
}

// Refuses the parameters that an index keeps from its creation on.
absl::Status RefuseFixedParameters(const std::vector<syntax::StorageParameter>& parameters) {
  for (const syntax::StorageParameter& parameter : parameters) {
    if (parameter.name == "interleave_in" || parameter.name == kAcrossPartitions)
      return NotSupported("changing " + parameter.name);
  }
  return absl::OkStatus();
}

// pg_dump writes ALTER INDEX ... ALTER COLUMN 1 SET STATISTICS for an index on an expression.
absl::Status SetIndexStatistics(AlterTable::Hint hint, const Index& index, Table* table,
                                Editor* editor) {
  size_t number = 0;
  if (hint.parameters.empty() || !absl::SimpleAtoi(hint.parameters[0].value, &number))
    return NotSupported("SET STATISTICS by the name of an index's column");
  if (number - 1 >= index.columns.size()) {
    return Error(sqlstate::kUndefinedColumn, "index ", Quoted(index.name), " has no key column ",
                 number);
  }
  if (!table->columns[index.columns[number - 1].column].is_index_expression()) {
    return Error(sqlstate::kFeatureNotSupported,
                 "cannot alter statistics on a non-expression column of index ",
                 Quoted(index.name));
  }
  hint.parameters.clear();
  return Apply(hint, table, editor);
}

absl::Status AlterIndex(const AlterTable& written, Table* table, Editor* editor) {
  if (const auto* const attach = std::get_if<AlterTable::AttachPartition>(&written.actions.front()))
    return AttachIndex(written.table.back(), attach->partition, table, editor);
  if (const auto* const rename = std::get_if<AlterTable::RenameTable>(&written.actions.front())) {
    RETURN_IF_ERROR(editor->rights().RequireOnSchema(table->schema, privilege::kCreate));
    return RenameIndex(written.table.back(), rename->to, table, editor);
  }
  Index& index = *std::ranges::find(table->indexes, written.table.back(), &Index::name);
  for (const AlterTable::Action& action : written.actions) {
    const auto* const hint = std::get_if<AlterTable::Hint>(&action);
    const auto* const set = std::get_if<AlterTable::SetStorage>(&action);
    if (hint != nullptr) RETURN_IF_ERROR(RefuseFixedParameters(hint->parameters));
    if (set != nullptr) {
      RETURN_IF_ERROR(RefuseFixedParameters(set->storage));
      std::vector<syntax::StorageParameter> storage = set->storage;
      RETURN_IF_ERROR(AlterBuckets(&storage, /*resets=*/false, &index, table, editor));
      RETURN_IF_ERROR(SetIndexParameters(storage, &index));
      RETURN_IF_ERROR(PlaceIndex(set->storage, &index == &table->primary(), &index, editor));
    } else if (hint != nullptr && hint->kind == AlterTable::Hint::Kind::kStatistics) {
      RETURN_IF_ERROR(SetIndexStatistics(*hint, index, table, editor));
    } else if (hint == nullptr || (hint->kind != AlterTable::Hint::Kind::kResetParameters &&
                                   hint->kind != AlterTable::Hint::Kind::kNothing)) {
      return NotSupported("this form of ALTER INDEX");
    } else {
      std::vector<syntax::StorageParameter> storage = hint->parameters;
      RETURN_IF_ERROR(AlterBuckets(&storage, /*resets=*/true, &index, table, editor));
      for (const auto& parameter : storage) ResetIndexParameter(parameter.name, &index);
      if (!ResetsPlacement(hint->parameters)) continue;
      RETURN_IF_ERROR(RequireRightToPlace(*editor));
      index.placement.clear();
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status Apply(const AlterTable& written, Editor* editor) {
  if (!IsInSchema(written.kind)) return AlterUnqualified(written, editor);
  const absl::StatusOr<CatalogObject> found = Resolve(*editor, written.kind, written.table);
  if (!found.ok()) return editor->SkipIf(written.if_exists, found.status());
  RETURN_IF_ERROR(RefuseSystemObject(*found->table));
  RETURN_IF_ERROR(RequireOwner(*editor, *found));
  // ALTER TABLE also applies to other relations, and pg_dump relies on that.
  if (written.kind != ObjectKind::kTable) RETURN_IF_ERROR(CheckKind(*found, written.kind));
  Table* const table = editor->Edit(found->table->id);
  if (found->index != nullptr) return AlterIndex(written, table, editor);

  std::multimap<Pass, const AlterTable::Action*> passes;
  for (const AlterTable::Action& action : written.actions) {
    RETURN_IF_ERROR(CheckActionAllowed(action, *table, written.kind));
    passes.emplace(PassOf(action), &action);
  }
  for (const auto& pass : passes) {
    const AlterTable::Action* const action = pass.second;
    const auto apply = [&](Table* target) {
      return std::visit([&](const auto& each) { return Apply(each, target, editor); }, *action);
    };
    if (!written.only) RETURN_IF_ERROR(RequirePartitionOwners(*action, *table, *editor));
    RETURN_IF_ERROR(table->partitioning || table->partition
                        ? AlterInTree(*action, written.only, table, editor, apply)
                        : AlterWithDescendants(*action, written.only, table, editor, apply));
  }
  // Placement is not atomic with other actions, so an error would leave the statement half done.
  if (editor->result().placement && passes.size() > 1) {
    return NotSupported("placing a table together with other changes", written.position);
  }
  if (!passes.contains(Pass::kSetType)) return absl::OkStatus();
  const auto check = [editor](Table* each) { return CheckNewTypes(*editor, each); };
  for (const Table* each : TreeOf(*editor, *table))
    RETURN_IF_ERROR(editor->EditInStep(each->id, check));
  for (const TableId id : DescendantIdsOf(*editor, table->id))
    RETURN_IF_ERROR(editor->EditInStep(id, check));
  return absl::OkStatus();
}

}  // namespace sql::define
