#include "sql/engine/define/tables/constraints.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/define/columns.h"
#include "sql/engine/define/commands.h"
#include "sql/engine/define/definitions.h"
#include "sql/engine/define/drop.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/names.h"
#include "sql/engine/define/namespaces.h"
#include "sql/engine/define/tables/indexes.h"
#include "sql/engine/define/tables/inheritance.h"
#include "sql/engine/expression/function.h"

namespace sql::define {
namespace {

using syntax::Constraint;

absl::Status AddCheck(const Constraint& written, Table* table, Editor* editor) {
  if (written.no_inherit && table->partitioning) {
    return Error(sqlstate::kInvalidTableDefinition,
                 "cannot add NO INHERIT constraint to partitioned table ", Quoted(table->name));
  }
  ASSIGN_OR_RETURN(StoredExpression stored,
                   StoreExpression(*editor, written.check_text, table, kBooleanType));
  const std::vector<const Column*> inputs = ColumnsIn(*table, stored.definition);
  std::vector<std::string> columns;
  if (inputs.size() == 1 && table->kind != Table::Kind::kDomain) columns = {inputs[0]->name};
  return AddOrMergeCheck(
      {.name = written.name.empty() ? MakeName(*editor, *table, columns, "check") : written.name,
       .condition = std::move(stored.definition),
       .no_inherit = written.no_inherit,
       .validated = !written.not_valid},
      table, editor);
}

absl::StatusOr<std::vector<ColumnId>> ForeignKeyColumns(const Table& table,
                                                        const std::vector<std::string>& names) {
  std::vector<ColumnId> columns;
  for (const std::string& name : names) {
    const absl::StatusOr<size_t> column = RequireColumn(table, name);
    if (!column.ok()) {
      return Error(sqlstate::kUndefinedColumn, "column ", Quoted(name),
                   " referenced in foreign key constraint does not exist");
    }
    columns.push_back(table.columns[*column].id);
  }
  return columns;
}

absl::StatusOr<std::vector<ColumnId>> ReferencedColumns(const Table& parent,
                                                        const std::vector<std::string>& names) {
  ASSIGN_OR_RETURN(std::vector<ColumnId> columns, ForeignKeyColumns(parent, names));
  if (columns.empty()) {
    if (const Index* const key = parent.FindPrimaryKey(); key != nullptr && key->deferrable()) {
      return Error(sqlstate::kNotInPrerequisiteState,
                   "cannot use a deferrable primary key for referenced table ",
                   Quoted(parent.name));
    }
    if (!HasPrimaryKey(parent)) {
      return Error(sqlstate::kUndefinedObject, "there is no primary key for referenced table ",
                   Quoted(parent.name));
    }
    for (const IndexColumn& key : parent.primary().columns) {
      columns.push_back(parent.columns[key.column].id);
    }
  }
  if (parent.FindUniqueKey(columns) != nullptr) return columns;
  const std::vector<size_t> positions = parent.PositionsOf(columns);
  for (const Index& index : parent.indexes) {
    const auto is_listed = [&positions](const IndexColumn& key) {
      return std::ranges::count(positions, key.column) > 0;
    };
    if (index.across_partitions && index.columns.size() == positions.size() &&
        std::ranges::all_of(index.columns, is_listed))
      return NotSupported("a foreign key that references a key across partitions");
  }
  return Error(sqlstate::kInvalidForeignKey,
               "there is no unique constraint matching given keys for referenced table ",
               Quoted(parent.name));
}

absl::Status CheckActions(const Table& table, const ForeignKey& key) {
  for (const size_t position : table.PositionsOf(key.on_delete_columns)) {
    const Column& column = table.columns[position];
    if (std::ranges::count(key.columns, column.id) > 0) continue;
    return Error(sqlstate::kInvalidColumnReference, "column ", Quoted(column.name),
                 " referenced in ON DELETE SET action must be part of foreign key");
  }
  const bool update_assigns = key.on_update >= ForeignKey::Action::kCascade;
  const bool delete_assigns = key.on_delete >= ForeignKey::Action::kSetNull;
  for (const size_t position : table.PositionsOf(key.columns)) {
    if (!table.columns[position].generated() || (!update_assigns && !delete_assigns)) continue;
    return Error(sqlstate::kSyntaxError, "invalid ON ", update_assigns ? "UPDATE" : "DELETE",
                 " action for foreign key constraint containing generated column");
  }
  return absl::OkStatus();
}

absl::Status AddForeignKey(const Editor& editor, const Constraint& written, Table* table) {
  ASSIGN_OR_RETURN(const Table* const parent,
                   Require(editor, syntax::ObjectKind::kTable, written.referenced_table));
  if (parent->temporary() != table->temporary()) {
    const char* const kind = table->temporary() ? "temporary" : "permanent";
    return Error(sqlstate::kInvalidTableDefinition, "constraints on ", kind,
                 " tables may reference only ", kind, " tables");
  }
  RETURN_IF_ERROR(CheckConstraintNameFree(*table, written.name));
  ForeignKey key{.name = written.name,
                 .columns = {},
                 .referenced_table = parent->id,
                 .referenced_columns = {},
                 .match_full = written.match_full,
                 .on_update = static_cast<ForeignKey::Action>(written.on_update),
                 .on_delete = static_cast<ForeignKey::Action>(written.on_delete),
                 .deferral = DeferralOf(written.timing),
                 .validated = !written.not_valid};
  if (key.name.empty()) key.name = MakeName(editor, *table, written.columns, "fkey");
  ASSIGN_OR_RETURN(key.columns, ForeignKeyColumns(*table, written.columns));
  ASSIGN_OR_RETURN(const auto assigned, ForeignKeyColumns(*table, written.on_delete_columns));
  for (const ColumnId column : assigned) {
    if (std::ranges::count(key.on_delete_columns, column) == 0)
      key.on_delete_columns.push_back(column);
  }
  ASSIGN_OR_RETURN(key.referenced_columns, ReferencedColumns(*parent, written.referenced_columns));
  for (const size_t column : parent->PositionsOf(key.referenced_columns)) {
    const bool is_new = editor.original().Find(parent->id) == nullptr;
    if (!is_new &&
        !editor.rights().HasOnColumn(*parent, &parent->columns[column], privilege::kReferences)) {
      return PermissionDenied(SecurableOf(editor.catalog(), *parent));
    }
  }
  if (key.columns.size() != key.referenced_columns.size()) {
    return Error(sqlstate::kInvalidForeignKey,
                 "number of referencing and referenced columns for foreign key disagree");
  }
  RETURN_IF_ERROR(CheckActions(*table, key));
  RETURN_IF_ERROR(CheckForeignKeyTypes(editor, *table, key));
  std::vector<const Table*> children = editor.UsersOf(key.referenced_table);
  children.push_back(table);
  for (const Table* const child : children) {
    for (const ForeignKey& older : child->foreign_keys) {
      if (older.referenced_table == key.referenced_table)
        key.rank = std::max(key.rank, older.rank + 1);
    }
  }
  table->foreign_keys.push_back(std::move(key));
  return absl::OkStatus();
}

bool MayReference(const Type& child, const Type& parent) {
  if (SameKind(child, parent)) return true;
  if (child.array || parent.array || parent.id == TypeId::kRecord) return false;
  return (IsInteger(child.id) && IsInteger(parent.id)) ||
         Resolver::CanCast(child, parent, CastContext::kImplicit);
}

// Whether the types can be compared although the child's has values that the parent's lacks.
bool MayReferenceNarrower(const Type& child, const Type& parent) {
  if (child.array || parent.array) return false;
  if (child.id == TypeId::kDouble) return parent.id == TypeId::kReal;
  return (child.id == TypeId::kTimestamptz || child.id == TypeId::kTimestamp) &&
         (parent.id == TypeId::kTimestamp || parent.id == TypeId::kDate);
}

absl::Status RequireConstraint(const Table& table, const std::string& name) {
  if (HasConstraint(table, name)) return absl::OkStatus();
  return Error(sqlstate::kUndefinedObject, OfRelation("constraint", name, table),
               " does not exist");
}

template <typename T>
T* FindNamed(std::vector<T>* constraints, const std::string& name) {
  const auto found = std::ranges::find(*constraints, name, &T::name);
  return found == constraints->end() ? nullptr : &*found;
}

}  // namespace

absl::Status CheckForeignKeyTypes(const Editor& editor, const Table& table, const ForeignKey& key) {
  const Table& parent = *editor.Find(key.referenced_table);
  const std::vector<size_t> own = table.PositionsOf(key.columns);
  const std::vector<size_t> referenced = parent.PositionsOf(key.referenced_columns);
  for (size_t i = 0; i < own.size(); ++i) {
    const Column& from = table.columns[own[i]];
    const Column& to = parent.columns[referenced[i]];
    if (MayReference(from.type, to.type) || MayReferenceNarrower(from.type, to.type)) continue;
    return SqlError({.sqlstate = sqlstate::kDatatypeMismatch,
                     .message = absl::StrCat("foreign key constraint ", Quoted(key.name),
                                             " cannot be implemented"),
                     .detail = absl::StrCat("Key columns ", Quoted(from.name), " and ",
                                            Quoted(to.name), " are of incompatible types: ",
                                            TypeName(from.type), " and ", TypeName(to.type), ".")});
  }
  return absl::OkStatus();
}

bool ReferencesNarrowerType(const Editor& editor, const Table& table) {
  for (const ForeignKey& key : table.foreign_keys) {
    const Table& parent = *editor.Find(key.referenced_table);
    const std::vector<size_t> own = table.PositionsOf(key.columns);
    const std::vector<size_t> referenced = parent.PositionsOf(key.referenced_columns);
    for (size_t i = 0; i < own.size(); ++i) {
      if (!MayReference(table.columns[own[i]].type, parent.columns[referenced[i]].type))
        return true;
    }
  }
  return false;
}

absl::Status AddConstraint(const Constraint& written, Table* table, Editor* editor) {
  if (written.kind == Constraint::Kind::kCheck) return AddCheck(written, table, editor);
  if (table->kind == Table::Kind::kDomain) {
    return Error(sqlstate::kSyntaxError, "only check constraints are possible for domains");
  }
  if (written.kind == Constraint::Kind::kForeignKey) return AddForeignKey(*editor, written, table);
  if (written.kind == Constraint::Kind::kExclusion) return AddExclusion(written, table, editor);
  return AddKey(written, table, editor);
}

absl::Status Apply(const AlterTable::AddConstraint& action, Table* table, Editor* editor) {
  return AddConstraint(action.constraint, table, editor);
}

absl::Status Apply(const AlterTable::DropConstraint& action, Table* table, Editor* editor) {
  const absl::Status exists = RequireConstraint(*table, action.name);
  if (!exists.ok()) return editor->SkipIf(action.if_exists, exists);
  if (const Trigger* const trigger = table->FindTrigger(action.name);
      trigger && trigger->constraint) {
    const std::string owner = Describe(*editor, {Part::Kind::kTrigger, table->id, action.name});
    return SqlError(
        {.sqlstate = sqlstate::kDependentObjects,
         .message = absl::StrCat("cannot drop ",
                                 Describe(*editor, {Part::Kind::kCheck, table->id, action.name}),
                                 " because ", owner, " requires it"),
         .hint = absl::StrCat("You can drop ", owner, " instead.")});
  }
  Part part{Part::Kind::kIndex, table->id, action.name};
  if (FindNamed(&table->checks, action.name) != nullptr) part.kind = Part::Kind::kCheck;
  if (FindNamed(&table->foreign_keys, action.name) != nullptr) part.kind = Part::Kind::kForeignKey;
  return DropParts({part}, action.cascade, editor);
}

absl::Status Apply(const AlterTable::ValidateConstraint& action, Table* table, Editor* /*editor*/) {
  RETURN_IF_ERROR(RequireConstraint(*table, action.name));
  if (Check* const check = FindNamed(&table->checks, action.name)) {
    check->validated = true;
  } else if (ForeignKey* const key = FindNamed(&table->foreign_keys, action.name)) {
    key->validated = true;
  } else {
    return Error(sqlstate::kWrongObjectType, OfRelation("constraint", action.name, *table),
                 " is not a foreign key or check constraint");
  }
  return absl::OkStatus();
}

absl::Status Apply(const AlterTable::AlterConstraint& action, Table* table, Editor* /*editor*/) {
  RETURN_IF_ERROR(RequireConstraint(*table, action.name));
  ForeignKey* const key = FindNamed(&table->foreign_keys, action.name);
  if (key == nullptr) {
    return Error(sqlstate::kWrongObjectType, OfRelation("constraint", action.name, *table),
                 " is not a foreign key constraint");
  }
  key->deferral = DeferralOf(action.timing);
  return absl::OkStatus();
}

}  // namespace sql::define
