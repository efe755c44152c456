#include "sql/engine/define/tables/inherited_parts.h"

#include <algorithm>
#include <optional>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

#include "runtime/base/status_macros.h"
#include "sql/engine/define/columns.h"
#include "sql/engine/define/commands.h"
#include "sql/engine/define/definitions.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/names.h"
#include "sql/engine/define/tables/indexes.h"
#include "sql/engine/define/tables/inheritance.h"
#include "sql/engine/define/tables/partitions.h"
#include "sql/engine/define/tables/same_column_type.h"
#include "sql/engine/define/tables/same_definition.h"
#include "sql/engine/define/tables/triggers.h"
#include "sql/engine/expression/functions/objects/object_text.h"

namespace sql::define {

namespace {

template <typename Parts>
auto* PartNamed(Parts& parts, const std::string& name) {
  const auto found =
      std::ranges::find_if(parts, [&](const auto& part) { return part.name == name; });
  return found == parts.end() ? nullptr : &*found;
}

// Calls `inherit` for the editor's copy of each of the table's own partitions.
absl::Status ForEachPartition(const Table& table, Editor* editor,
                              absl::FunctionRef<absl::Status(Table*)> inherit) {
  for (const Table* partition : PartitionsOf(*editor, table))
    RETURN_IF_ERROR(editor->EditInStep(partition->id, inherit));
  return absl::OkStatus();
}

// --- Columns ---

absl::Status CheckColumnFits(const Editor& editor, const Table& parent, const Column& original,
                             const Table& table) {
  const std::string name = Quoted(original.name);
  const Column* const column = PartNamed(table.columns, original.name);
  if (column == nullptr || column->hidden)
    return Error(sqlstate::kDatatypeMismatch, "child table is missing column ", name);
  RETURN_IF_ERROR(CheckTypeInChild(original, table));
  const char* problem = nullptr;
  if (original.not_null && !column->not_null) {
    problem = "must be marked NOT NULL";
  } else if (original.generated() && !column->generated()) {
    problem = "must be a generated column";
  } else if (original.generated() &&
             !HaveSameText(editor, parent, original.generation, table, column->generation)) {
    problem = "has a conflicting generation expression";
  }
  if (problem == nullptr) return absl::OkStatus();
  return Error(sqlstate::kDatatypeMismatch, "column ", name, " in child table ", problem);
}

// --- Checks ---

absl::Status CheckMayBeCopy(const Check& original, const Table& table, const Check& check) {
  if (!check.no_inherit && (check.validated || !original.validated)) return absl::OkStatus();
  return Error(sqlstate::kInvalidObjectDefinition, "constraint ", Quoted(check.name),
               " conflicts with ", check.no_inherit ? "non-inherited" : "NOT VALID",
               " constraint on child table ", Quoted(table.name));
}

absl::Status InheritCheck(const Table& parent, const Check& original, Table* table,
                          Editor* editor) {
  const Check* const own = PartNamed(table->checks, original.name);
  if (own != nullptr && HaveSameText(*editor, parent, original.condition, *table, own->condition))
    return CheckMayBeCopy(original, *table, *own);
  RETURN_IF_ERROR(CheckConstraintNameFree(*table, original.name));
  ASSIGN_OR_RETURN(Check copy, CheckForChild(*editor, parent, original, *table));
  copy.validated |= editor->original().FindTable(table->id) == nullptr;  // A new table is empty.
  table->checks.push_back(std::move(copy));
  return ForEachPartition(*table, editor, [&](Table* below) {
    return InheritCheck(*table, table->checks.back(), below, editor);
  });
}

// --- Indexes ---

bool IsHiddenIndex(const Table& table, const Index& index) {
  return &index == &table.primary() && !HasPrimaryKey(table);
}

// Returns the text of CREATE INDEX after the table's name, without WITH.
std::string ShapeOf(const Editor& editor, const Table& table, Index index) {
  index.across_partitions = false;
  index.parameters.clear();
  const std::string text = ShownIndex({.catalog = &editor.catalog()}, table, index);
  const std::string target = NameWithSchema(table) + " USING ";
  return text.substr(text.find(target) + target.size());
}

bool AreEqualIndexes(const Editor& editor, const Table& parent, const Index& original,
                     const Table& table, const Index& index) {
  return !IsHiddenIndex(table, index) && index.unique == original.unique &&
         index.deferral == original.deferral &&
         (!table.partitioning || index.across_partitions == original.across_partitions) &&
         index.interleave_depth == original.interleave_depth &&
         (&original != parent.FindPrimaryKey() || &index == table.FindPrimaryKey()) &&
         ShapeOf(editor, parent, original) == ShapeOf(editor, table, index) &&
         !DifferInCalls(editor.catalog(), parent, original, table, index);
}

// Marks an index and its originals as valid or not, after a change in one of its partitions.
void UpdateValidity(const std::string& name, Table* table, Editor* editor) {
  Index& index = *PartNamed(table->indexes, name);
  index.invalid = !std::ranges::all_of(PartitionsOf(*editor, *table), [&](const Table* partition) {
    const auto copy = std::ranges::find(partition->indexes, name, &Index::parent);
    return copy != partition->indexes.end() && !copy->invalid;
  });
  if (!index.parent.empty())
    UpdateValidity(index.parent, editor->Edit(table->partition->parent), editor);
}

absl::Status InheritIndex(const Table& parent, const Index& original, Table* table,
                          Editor* editor) {
  if (std::ranges::count(table->indexes, original.name, &Index::parent) > 0)
    return absl::OkStatus();
  for (Index& index : table->indexes) {
    if (!index.parent.empty() || index.invalid || (original.constraint && !index.constraint) ||
        !AreEqualIndexes(*editor, parent, original, *table, index)) {
      continue;
    }
    index.parent = original.name;
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(const std::string name, CopyIndex(parent, original, table, editor));
  PartNamed(table->indexes, name)->parent = original.name;
  return PassOnIndex(name, /*only=*/false, table, editor);
}

// --- Foreign keys ---

std::vector<ColumnId> SameColumns(const Table& from, const std::vector<ColumnId>& columns,
                                  const Table& to) {
  std::vector<ColumnId> same;
  for (const size_t position : from.PositionsOf(columns))
    same.push_back(PartNamed(to.columns, from.columns[position].name)->id);
  return same;
}

absl::Status InheritForeignKey(const Table& parent, const ForeignKey& original, Table* table,
                               Editor* editor) {
  ForeignKey copy = original;
  copy.columns = SameColumns(parent, original.columns, *table);
  copy.on_delete_columns = SameColumns(parent, original.on_delete_columns, *table);
  copy.oid = 0;
  copy.parent = original.name;
  const auto meaning = [](const ForeignKey& key) {
    return std::tie(key.columns, key.referenced_table, key.referenced_columns, key.match_full,
                    key.on_update, key.on_delete, key.on_delete_columns, key.deferral,
                    key.validated);
  };
  for (ForeignKey& key : table->foreign_keys) {
    if (!key.parent.empty() || meaning(key) != meaning(copy)) continue;
    key.parent = original.name;
    return absl::OkStatus();
  }
  if (HasConstraint(*table, copy.name)) {
    std::vector<std::string> names;
    for (const size_t column : table->PositionsOf(copy.columns))
      names.push_back(table->columns[column].name);
    copy.name = MakeName(*editor, *table, names, "fkey");
  }
  table->foreign_keys.push_back(std::move(copy));
  return ForEachPartition(*table, editor, [&](Table* below) {
    return InheritForeignKey(*table, table->foreign_keys.back(), below, editor);
  });
}

// --- ALTER TABLE ---

// One action on a table that is partitioned, or a partition, or both.
class TreeAlteration {
 public:
  TreeAlteration(bool only, Table* table, Editor* editor,
                 absl::FunctionRef<absl::Status(Table*)> apply)
      : table_(*table),
        editor_(*editor),
        parent_(ParentOf(*editor, *table)),
        apply_(apply),
        only_(only),
        skips_partitions_(only && !PartitionsOf(*editor, *table).empty()) {}

  absl::Status operator()(const AlterTable::AddColumn& /*action*/) const {
    if (parent_ != nullptr)
      return Error(sqlstate::kWrongObjectType, "cannot add column to a partition");
    RETURN_IF_ERROR(RefuseOnly("column must be added to child tables too"));
    return ApplyAndPassOn();
  }

  absl::Status operator()(const AlterTable::AddConstraint& action) const {
    using Kind = syntax::Constraint::Kind;
    const syntax::Constraint& written = action.constraint;
    if (written.kind == Kind::kCheck)
      RETURN_IF_ERROR(RefuseOnly("constraint must be added to child tables too"));
    if (!table_.partitioning) return apply_(&table_);
    if (!written.using_index.empty()) {
      return Error(
          sqlstate::kFeatureNotSupported,
          "ALTER TABLE / ADD CONSTRAINT USING INDEX is not supported on partitioned tables");
    }
    if (written.kind == Kind::kForeignKey && (only_ || written.not_valid)) {
      return Error(sqlstate::kWrongObjectType,
                   only_ ? "cannot use ONLY for" : "cannot add NOT VALID",
                   " foreign key on partitioned table ", Quoted(table_.name),
                   " referencing relation ", Quoted(written.referenced_table.back()));
    }
    for (const std::string& column : written.columns) {
      if (written.kind == Kind::kPrimaryKey) RETURN_IF_ERROR(RequireNotNullBelow(column));
    }
    return ApplyAndPassOn();
  }

  absl::Status operator()(const AlterTable::DropColumn& action) const {
    RETURN_IF_ERROR(RefuseInherited("drop", action.column));
    RETURN_IF_ERROR(RefuseKeyColumn("drop", action.column));
    RETURN_IF_ERROR(
        RefuseOnly("cannot drop column from only the partitioned table when partitions exist"));
    return apply_(&table_);  // The copies depend on the column.
  }

  absl::Status operator()(const AlterTable::SetType& action) const {
    const std::string& column = action.column.name;
    RETURN_IF_ERROR(RefuseInherited("alter", column));
    RETURN_IF_ERROR(RefuseKeyColumn("alter", column));
    RETURN_IF_ERROR(RefuseOnly("type of inherited column " + Quoted(column) +
                               " must be changed in child tables too"));
    return ApplyToAll();
  }

  absl::Status operator()(const AlterTable::RenameColumn& action) const {
    RETURN_IF_ERROR(RefuseInherited("rename", action.from));
    RETURN_IF_ERROR(RefuseOnly("inherited column " + Quoted(action.from) +
                               " must be renamed in child tables too"));
    return ApplyToAll();
  }

  absl::Status operator()(const AlterTable::SetNotNull& action) const {
    const Column* const original = parent_ ? PartNamed(parent_->columns, action.column) : nullptr;
    if (!action.not_null && original != nullptr && original->not_null) {
      return Error(sqlstate::kInvalidTableDefinition, "column ", Quoted(action.column),
                   " is marked NOT NULL in parent table");
    }
    RETURN_IF_ERROR(action.not_null ? RequireNotNullBelow(action.column)
                                    : RefuseOnly(kOnlyRemoval));
    return ApplyToAll();
  }

  absl::Status operator()(const AlterTable::DropExpression& /*action*/) const {
    if (parent_ != nullptr) {
      return Error(sqlstate::kInvalidTableDefinition,
                   "cannot drop generation expression from inherited column");
    }
    if (!skips_partitions_) return ApplyToAll();
    return Error(sqlstate::kFeatureNotSupported,
                 "ALTER TABLE / DROP EXPRESSION must be applied to child tables too");
  }

  absl::Status operator()(const AlterTable::DropConstraint& action) const {
    if (IsInherited(action.name)) {
      return Error(sqlstate::kInvalidTableDefinition, "cannot drop inherited ",
                   OfRelation("constraint", action.name, table_));
    }
    if (PartNamed(table_.checks, action.name) != nullptr) RETURN_IF_ERROR(RefuseOnly(kOnlyRemoval));
    return apply_(&table_);  // The copies depend on the constraint.
  }

  absl::Status operator()(const AlterTable::RenameConstraint& action) const {
    if (PartNamed(table_.checks, action.from) == nullptr) return apply_(&table_);
    if (IsInherited(action.from)) {
      return Error(sqlstate::kInvalidTableDefinition, "cannot rename inherited constraint ",
                   Quoted(action.from));
    }
    RETURN_IF_ERROR(RefuseOnly("inherited constraint " + Quoted(action.from) +
                               " must be renamed in child tables too"));
    return ApplyToAll();
  }

  absl::Status operator()(const AlterTable::ValidateConstraint& action) const {
    const Check* const check = PartNamed(table_.checks, action.name);
    if (check == nullptr || check->validated) return apply_(&table_);
    RETURN_IF_ERROR(RefuseOnly("constraint must be validated on child tables too"));
    return ApplyToAll();
  }

  absl::Status operator()(const AlterTable::AlterConstraint& action) const {
    RETURN_IF_ERROR(apply_(&table_));
    if (IsInherited(action.name)) {
      return Error(sqlstate::kNotInPrerequisiteState, "cannot alter constraint ",
                   Quoted(action.name), " on relation ", Quoted(table_.name));
    }
    for (const Table* each : TreeOf(editor_, table_)) {
      for (ForeignKey& key : editor_.Edit(each->id)->foreign_keys) {
        if (key.parent.empty()) continue;
        key.deferral = PartNamed(ParentOf(editor_, *each)->foreign_keys, key.parent)->deferral;
      }
    }
    return absl::OkStatus();
  }

  absl::Status operator()(const AlterTable::SetDefault& /*action*/) const { return ApplyToAll(); }

  absl::Status operator()(const AlterTable::SetTriggers& action) const {
    RETURN_IF_ERROR(apply_(&table_));
    for (const Table* each : TreeOf(editor_, table_)) {
      if (only_ || each == &table_) continue;
      Table& partition = *editor_.Edit(each->id);
      for (Trigger& copy : partition.triggers) {
        const Trigger* const original = table_.FindTrigger(copy.name);
        if (copy.inherited && original != nullptr &&
            (action.name.empty() || action.name == copy.name))
          copy.enabled = original->enabled;
      }
      for (ForeignKey& copy : partition.foreign_keys) {
        if (copy.parent.empty() || !action.all) continue;
        copy.referencing_side_enabled =
            PartNamed(ParentOf(editor_, partition)->foreign_keys, copy.parent)
                ->referencing_side_enabled;
      }
    }
    return absl::OkStatus();
  }

  // All other actions concern only the table that they name.
  template <typename Other>
  absl::Status operator()(const Other& /*action*/) const {
    return apply_(&table_);
  }

 private:
  static constexpr char kOnlyRemoval[] =
      "cannot remove constraint from only the partitioned table when partitions exist";

  absl::Status ApplyToAll() const {
    if (only_) return apply_(&table_);
    for (const Table* each : TreeOf(editor_, table_))
      RETURN_IF_ERROR(editor_.EditInStep(each->id, apply_));
    return absl::OkStatus();
  }

  // Applies the action, and gives the partitions what it has added.
  absl::Status ApplyAndPassOn() const {
    const Table before = table_;
    RETURN_IF_ERROR(apply_(&table_));
    const Column& last = table_.columns.back();
    if (last.identity != Column::Identity::kNone && !before.FindColumn(last.id) &&
        !PartitionsOf(editor_, table_).empty()) {
      return Error(sqlstate::kInvalidTableDefinition,
                   "cannot recursively add identity column to table that has child tables");
    }
    const auto inherit = [&](Table* partition) -> absl::Status {
      RETURN_IF_ERROR(InheritColumns(table_, partition, &editor_));
      for (size_t i = before.checks.size(); i < table_.checks.size(); ++i)
        RETURN_IF_ERROR(InheritCheck(table_, table_.checks[i], partition, &editor_));
      for (size_t i = before.foreign_keys.size(); i < table_.foreign_keys.size(); ++i)
        RETURN_IF_ERROR(InheritForeignKey(table_, table_.foreign_keys[i], partition, &editor_));
      return absl::OkStatus();
    };
    RETURN_IF_ERROR(ForEachPartition(table_, &editor_, inherit));
    for (const Index& index : table_.indexes) {
      if (before.FindIndex(index.name) == nullptr)
        RETURN_IF_ERROR(PassOnIndex(index.name, only_, &table_, &editor_));
    }
    return absl::OkStatus();
  }

  bool IsInherited(const std::string& constraint) const {
    if (const ForeignKey* const key = PartNamed(table_.foreign_keys, constraint))
      return !key->parent.empty();
    const Index* const index = table_.FindIndex(constraint);
    if (index != nullptr && index->constraint) return !index->parent.empty();
    return parent_ != nullptr && PartNamed(parent_->checks, constraint) != nullptr;
  }

  absl::Status RefuseOnly(const std::string& message) const {
    return skips_partitions_ ? Error(sqlstate::kInvalidTableDefinition, message) : absl::OkStatus();
  }

  absl::Status RefuseInherited(const char* verb, const std::string& column) const {
    if (parent_ == nullptr || !RequireColumn(table_, column).ok()) return absl::OkStatus();
    return Error(sqlstate::kInvalidTableDefinition, "cannot ", verb, " inherited column ",
                 Quoted(column));
  }

  absl::Status RefuseKeyColumn(const char* verb, const std::string& name) const {
    for (const Table* each : TreeOf(editor_, table_)) {
      const Column* const column = PartNamed(each->columns, name);
      if (column == nullptr || !IsInPartitionKey(*each, *column)) continue;
      return Error(sqlstate::kInvalidTableDefinition, "cannot ", verb, " column ", Quoted(name),
                   " because it is part of the partition key of relation ", Quoted(each->name));
    }
    return absl::OkStatus();
  }

  // With ONLY, a column can become NOT NULL only if it is so in all partitions.
  absl::Status RequireNotNullBelow(const std::string& name) const {
    if (!skips_partitions_) return absl::OkStatus();
    for (const Table* partition : PartitionsOf(editor_, table_)) {
      const Column* const column = PartNamed(partition->columns, name);
      if (column == nullptr || column->not_null) continue;
      return SqlError({.sqlstate = sqlstate::kInvalidTableDefinition,
                       .message = "constraint must be added to child tables too",
                       .detail = absl::StrCat("Column ", Quoted(name), " of relation ",
                                              Quoted(partition->name), " is not already NOT NULL."),
                       .hint = "Do not specify the ONLY keyword."});
    }
    return absl::OkStatus();
  }

  Table& table_;
  Editor& editor_;
  const Table* const parent_;
  const absl::FunctionRef<absl::Status(Table*)> apply_;
  const bool only_;
  const bool skips_partitions_;  // ONLY was written, and the table has partitions.
};

}  // namespace

absl::Status CheckTypeInChild(const Column& original, const Table& table) {
  const Type& type = PartNamed(table.columns, original.name)->type;
  if (SameColumnType(type, original.type)) return absl::OkStatus();
  const bool same = WithCollation(type, original.type.collation) == original.type;
  return Error(same ? sqlstate::kCollationMismatch : sqlstate::kDatatypeMismatch, "child table ",
               Quoted(table.name), " has different ", same ? "collation" : "type", " for column ",
               Quoted(original.name));
}

absl::Status CheckFitsParent(const Editor& editor, const Table& parent, const Table& table) {
  for (const Column& column : table.columns) {
    if (column.hidden || RequireColumn(parent, column.name).ok()) continue;
    return SqlError(
        {.sqlstate = sqlstate::kDatatypeMismatch,
         .message = absl::StrCat("table ", Quoted(table.name), " contains column ",
                                 Quoted(column.name), " not found in parent ", Quoted(parent.name)),
         .detail = "The new partition may contain only the columns present in parent."});
  }
  return CheckHasPartsOfParent(editor, parent, table);
}

absl::Status CheckHasPartsOfParent(const Editor& editor, const Table& parent, const Table& table) {
  for (const Column& original : parent.columns) {
    if (!original.hidden) RETURN_IF_ERROR(CheckColumnFits(editor, parent, original, table));
  }
  for (const Check& original : parent.checks) {
    if (original.no_inherit) continue;
    const Check* const check = PartNamed(table.checks, original.name);
    if (check == nullptr) {
      return Error(sqlstate::kDatatypeMismatch, "child table is missing constraint ",
                   Quoted(original.name));
    }
    if (!HaveSameText(editor, parent, original.condition, table, check->condition)) {
      return Error(sqlstate::kDatatypeMismatch, "child table ", Quoted(table.name),
                   " has different definition for check constraint ", Quoted(original.name));
    }
    RETURN_IF_ERROR(CheckMayBeCopy(original, table, *check));
  }
  return absl::OkStatus();
}

absl::Status InheritColumns(const Table& parent, Table* partition, Editor* editor) {
  const size_t first = partition->columns.size();
  for (const Column& original : parent.columns) {
    if (original.hidden || RequireColumn(*partition, original.name).ok()) continue;
    ASSIGN_OR_RETURN(Column copy, ColumnForChild(*editor, parent, original));
    RETURN_IF_ERROR(AppendColumn(std::move(copy), partition));
  }
  if (first == partition->columns.size()) return absl::OkStatus();
  const bool may_have_rows = editor->original().FindTable(partition->id) != nullptr;
  for (size_t i = first; i < partition->columns.size(); ++i) {
    Column& column = partition->columns[i];
    if (may_have_rows) {
      RETURN_IF_ERROR(FillNewColumn(&column, partition, editor));
    } else if (column.generated()) {
      RETURN_IF_ERROR(DefineGeneration(*editor, *partition, &column));
    }
  }
  return ForEachPartition(*partition, editor,
                          [&](Table* below) { return InheritColumns(*partition, below, editor); });
}

absl::Status InheritPrimaryKey(const Table& parent, Table* partition, Editor* editor) {
  if (!HasPrimaryKey(parent)) return absl::OkStatus();
  return InheritIndex(parent, parent.primary(), partition, editor);
}

absl::Status InheritConstraints(const Table& parent, Table* partition, Editor* editor) {
  for (const Index& index : parent.indexes) {
    if (!IsHiddenIndex(parent, index))
      RETURN_IF_ERROR(InheritIndex(parent, index, partition, editor));
  }
  for (const Check& check : parent.checks)
    RETURN_IF_ERROR(InheritCheck(parent, check, partition, editor));
  for (const ForeignKey& key : parent.foreign_keys)
    RETURN_IF_ERROR(InheritForeignKey(parent, key, partition, editor));
  return InheritTriggers(parent, partition, editor);
}

absl::Status PassOnIndex(const std::string& name, bool only, Table* table, Editor* editor) {
  Index& index = *PartNamed(table->indexes, name);
  index.invalid = only && !PartitionsOf(*editor, *table).empty();
  if (only) return absl::OkStatus();
  return ForEachPartition(*table, editor, [&](Table* partition) {
    return InheritIndex(*table, index, partition, editor);
  });
}

absl::Status AttachIndex(const std::string& name, const syntax::Name& attached, Table* table,
                         Editor* editor) {
  if (!table->partitioning)
    return Error(sqlstate::kWrongObjectType, Quoted(name), " is not a partitioned index");
  ASSIGN_OR_RETURN(const CatalogObject found,
                   Resolve(*editor, syntax::ObjectKind::kIndex, attached));
  if (found.index == nullptr)
    return Error(sqlstate::kInvalidObjectDefinition, Quoted(attached.back()), " is not an index");
  Table& partition = *editor->Edit(found.table->id);
  Index& index = *PartNamed(partition.indexes, attached.back());
  const Index& original = *table->FindIndex(name);
  const auto refuse = [&](const char* state, std::string detail) {
    return SqlError({.sqlstate = state,
                     .message = absl::StrCat("cannot attach index ", Quoted(index.name),
                                             " as a partition of index ", Quoted(name)),
                     .detail = std::move(detail)});
  };
  if (ParentOf(*editor, partition) != table) {
    return refuse(
        sqlstate::kNotInPrerequisiteState,
        absl::StrCat("Index ", Quoted(index.name), " is not an index on any partition of table ",
                     Quoted(table->name), "."));
  }
  if (index.parent == name) return absl::OkStatus();
  if (std::ranges::count(partition.indexes, name, &Index::parent) > 0) {
    return refuse(
        sqlstate::kNotInPrerequisiteState,
        "Another index is already attached for partition " + Quoted(partition.name) + ".");
  }
  if (!index.parent.empty()) {
    return refuse(sqlstate::kNotInPrerequisiteState,
                  "Index " + Quoted(index.name) + " is already attached to another index.");
  }
  if (!AreEqualIndexes(*editor, *table, original, partition, index))
    return refuse(sqlstate::kInvalidObjectDefinition, "The index definitions do not match.");
  if (original.constraint && !index.constraint) {
    return refuse(sqlstate::kInvalidObjectDefinition,
                  absl::StrCat("The index ", Quoted(name), " belongs to a constraint in table ",
                               Quoted(table->name), " but no constraint exists for index ",
                               Quoted(index.name), "."));
  }
  index.parent = name;
  UpdateValidity(name, table, editor);
  return absl::OkStatus();
}

void RenameOriginal(const Table& table, bool is_index, const std::string& from,
                    const std::string& to, Editor* editor) {
  const auto follow = [&](auto& copies) {
    for (auto& copy : copies) copy.parent = copy.parent == from ? to : copy.parent;
  };
  for (const Table* each : PartitionsOf(*editor, table)) {
    Table& partition = *editor->Edit(each->id);
    is_index ? follow(partition.indexes) : follow(partition.foreign_keys);
  }
}

absl::Status AlterInTree(const AlterTable::Action& action, bool only, Table* table, Editor* editor,
                         absl::FunctionRef<absl::Status(Table*)> apply) {
  return std::visit(TreeAlteration(only, table, editor, apply), action);
}

}  // namespace sql::define
