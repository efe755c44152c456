#include "sql/engine/define/tables/inheritance.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/layout/inheritance.h"
#include "sql/engine/catalog/objects/comments.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/define/columns.h"
#include "sql/engine/define/commands.h"
#include "sql/engine/define/definitions.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/names.h"
#include "sql/engine/define/tables/inherited_parts.h"
#include "sql/engine/define/tables/same_column_type.h"
#include "sql/engine/define/tables/same_definition.h"
#include "sql/engine/define/tables/sequences.h"

namespace sql::define {

namespace {

absl::Status CheckMayBeParent(const Editor& editor, const Table& parent, const Table& child) {
  const char* const refused = parent.partitioning ? "partitioned table "
                              : parent.partition  ? "partition "
                              : parent.temporary() && parent.schema != child.schema
                                  ? "temporary relation "
                                  : nullptr;
  if (refused != nullptr)
    return Error(sqlstate::kWrongObjectType, "cannot inherit from ", refused, Quoted(parent.name));
  RETURN_IF_ERROR(Rights(editor.original()).RequireOwner(parent));
  if (!child.IsChildOf(parent.id)) return absl::OkStatus();
  return Error(sqlstate::kDuplicateTable, "relation ", Quoted(parent.name),
               " would be inherited from more than once");
}

// Makes the columns and checks that no parent has any longer the table's own.
void AdoptOrphanedParts(const Editor& editor, Table* table) {
  const auto adopt = [&](auto& parts, auto passes_on) {
    for (auto& part : parts) {
      const auto has_it = [&](TableId id) { return passes_on(*editor.Find(id), part.name); };
      part.inherited = part.inherited && std::ranges::any_of(table->parents, has_it);
    }
  };
  adopt(table->columns, PassesOnColumn);
  adopt(table->checks, PassesOnCheck);
}

// Collects the columns of a new child: first those of its parents, then its own.
class ColumnMerger {
 public:
  ColumnMerger(Table* table, Editor* editor) : table_(*table), editor_(*editor) {}

  absl::Status AddInherited(Column column) {
    const auto known = std::ranges::find(table_.columns, column.name, &Column::name);
    if (known == table_.columns.end()) return AppendColumn(std::move(column), &table_);
    editor_.Notice("merging multiple inherited definitions of column " + Quoted(column.name));
    RETURN_IF_ERROR(CheckSameType("inherited column ", *known, column));
    if (known->generated() != column.generated()) {
      return Error(sqlstate::kDatatypeMismatch, "inherited column ", Quoted(column.name),
                   " has a generation conflict");
    }
    known->not_null |= column.not_null;
    if (known->default_value.empty()) known->default_value = column.default_value;
    if (known->generation.text != column.generation.text ||
        (!column.default_value.empty() &&
         !HaveSameText(editor_, table_, known->default_value, table_, column.default_value)))
      conflicts_.insert(column.name);
    return absl::OkStatus();
  }

  // Returns the column's new id. `has_default` also holds for DEFAULT NULL.
  absl::StatusOr<ColumnId> AddOwn(Column column, bool has_default) {
    const auto known = std::ranges::find(table_.columns, column.name, &Column::name);
    if (known == table_.columns.end()) {
      RETURN_IF_ERROR(AppendColumn(std::move(column), &table_));
      return table_.columns.back().id;
    }
    const std::string name = Quoted(column.name);
    if (known->id == column.id) {
      editor_.Notice("merging column " + name + " with inherited definition");
    } else {
      editor_.Notice("moving and merging column " + name + " with inherited definition",
                     "User-specified column moved to the position of the inherited column.");
    }
    RETURN_IF_ERROR(CheckSameType("column ", *known, column));
    known->inherited = false;
    known->not_null |= column.not_null;
    if (!has_default && !column.generated()) return known->id;
    if (known->generated() && column.generated()) {
      return Error(sqlstate::kInvalidColumnDefinition, "child column ", name,
                   " specifies generation expression");
    }
    if (known->generated()) {
      return Error(sqlstate::kInvalidColumnDefinition, "column ", name,
                   " inherits from generated column but specifies ",
                   column.identity != Column::Identity::kNone ? "identity" : "default");
    }
    known->identity = column.identity;
    known->default_value = std::move(column.default_value);
    known->generation = std::move(column.generation);
    conflicts_.erase(column.name);
    return known->id;
  }

  absl::Status CheckNoConflictIsLeft() const {
    for (const Column& column : table_.columns) {
      if (!conflicts_.contains(column.name)) continue;
      const bool generated = column.generated();
      return SqlError(
          {.sqlstate = sqlstate::kInvalidColumnDefinition,
           .message = absl::StrCat("column ", Quoted(column.name), " inherits conflicting ",
                                   generated ? "generation expressions" : "default values"),
           .hint = generated ? "" : "To resolve the conflict, specify a default explicitly."});
    }
    return absl::OkStatus();
  }

 private:
  static absl::Status CheckSameType(const char* what, const Column& one, const Column& other) {
    if (SameColumnType(one.type, other.type)) return absl::OkStatus();
    if (WithCollation(one.type, other.type.collation) == other.type) {
      return Error(sqlstate::kCollationMismatch, what, Quoted(one.name),
                   " has a collation conflict");
    }
    return SqlError({.sqlstate = sqlstate::kDatatypeMismatch,
                     .message = absl::StrCat(what, Quoted(one.name), " has a type conflict"),
                     .detail = absl::StrCat(TypeName(one.type), " versus ", TypeName(other.type))});
  }

  Table& table_;
  Editor& editor_;
  std::set<std::string> conflicts_;  // The columns whose parents disagree on the value.
};

// Only sequences and comments refer to the columns of a table that is still without constraints.
void FollowNewColumnIds(const std::map<ColumnId, ColumnId>& ids, Table* table, Editor* editor) {
  for (const Table* owned : SequencesOwnedBy(*editor, table->id)) {
    ColumnId& owner = editor->Edit(owned->id)->sequence->owner_column;
    owner = ids.at(owner);
  }
  const Comments comments = std::exchange(table->comments, {});
  for (const auto& [before, after] : ids) {
    const auto comment = comments.find(CommentKey(before));
    if (comment != comments.end()) table->comments[CommentKey(after)] = comment->second;
  }
}

absl::Status CheckMayBecomeChild(const Editor& editor, const Table& parent, const Table& table) {
  RETURN_IF_ERROR(CheckMayBeParent(editor, parent, table));
  if (parent.id == table.id ||
      std::ranges::count(DescendantIdsOf(editor, table.id), parent.id) > 0) {
    return SqlError({.sqlstate = sqlstate::kDuplicateTable,
                     .message = "circular inheritance not allowed",
                     .detail = absl::StrCat(Quoted(parent.name), " is already a child of ",
                                            Quoted(table.name), ".")});
  }
  for (const Trigger& trigger : table.triggers) {
    if (!trigger.for_each_row || !trigger.has_transition_table()) continue;
    return Error(sqlstate::kFeatureNotSupported, "trigger ", Quoted(trigger.name),
                 " prevents table ", Quoted(table.name), " from becoming an inheritance child");
  }
  return CheckHasPartsOfParent(editor, parent, table);
}

}  // namespace

std::vector<TableId> ChildIdsOf(const Editor& editor, TableId table) {
  std::vector<TableId> children;
  for (const Table* user : editor.UsersOf(table)) {
    if (user->IsChildOf(table)) children.push_back(user->id);
  }
  std::ranges::sort(children);
  return children;
}

std::vector<TableId> DescendantIdsOf(const Editor& editor, TableId table) {
  std::vector<TableId> found;
  std::set<TableId> seen;
  for (size_t next = 0; next <= found.size(); ++next) {
    for (const TableId child : ChildIdsOf(editor, next == 0 ? table : found[next - 1])) {
      if (seen.insert(child).second) found.push_back(child);
    }
  }
  return found;
}

absl::Status InheritFromParents(const syntax::CreateTable& written, Table* table, Editor* editor) {
  if (written.inherits.empty()) return absl::OkStatus();
  if (written.partition_by) {
    return Error(sqlstate::kInvalidObjectDefinition,
                 "cannot create partitioned table as inheritance child");
  }
  const std::vector<Column> own = std::exchange(table->columns, {});
  table->next_column = ColumnId(1);
  ColumnMerger merger(table, editor);
  // The new table must not hide a parent of the same name in another schema.
  const Editor before(&editor->context());
  for (const syntax::Name& name : written.inherits) {
    ASSIGN_OR_RETURN(const Table* const parent, Require(before, syntax::ObjectKind::kTable, name));
    RETURN_IF_ERROR(CheckMayBeParent(*editor, *parent, *table));
    table->parents.push_back(parent->id);
    for (const Column& original : parent->columns) {
      if (original.hidden) continue;
      ASSIGN_OR_RETURN(Column column, ColumnForChild(*editor, *parent, original));
      RETURN_IF_ERROR(merger.AddInherited(std::move(column)));
    }
  }
  std::map<ColumnId, ColumnId> ids;
  for (const Column& column : own) {
    const auto as =
        std::ranges::find(written.columns, column.name, &syntax::ColumnDefinition::name);
    const bool has_default =
        !column.default_value.empty() || (as != written.columns.end() && !as->default_text.empty());
    ASSIGN_OR_RETURN(ids[column.id], merger.AddOwn(column, has_default));
  }
  FollowNewColumnIds(ids, table, editor);
  return merger.CheckNoConflictIsLeft();
}

absl::Status InheritChecksOfParents(Table* table, Editor* editor) {
  for (const TableId id : table->parents) {
    const Table& parent = *editor->Find(id);
    for (const Check& original : parent.checks) {
      if (original.no_inherit) continue;
      ASSIGN_OR_RETURN(Check check, CheckForChild(*editor, parent, original, *table));
      check.validated = true;  // The table is empty.
      const auto known = std::ranges::find(table->checks, check.name, &Check::name);
      if (known == table->checks.end()) {
        table->checks.push_back(std::move(check));
      } else if (!HaveSameText(*editor, *table, known->condition, *table, check.condition)) {
        return Error(sqlstate::kDuplicateObject, "check constraint name ", Quoted(check.name),
                     " appears multiple times but with different expressions");
      }
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<Column> ColumnForChild(const Editor& editor, const Table& parent,
                                      const Column& original) {
  Column copy{{}, original.name, original.type, original.not_null};
  // As in PostgreSQL 15, only the rows that come through the parent get its identity.
  if (original.identity == Column::Identity::kNone) copy.default_value = original.default_value;
  ASSIGN_OR_RETURN(copy.generation, UnresolvedCopy(editor, parent, original.generation));
  copy.inherited = !parent.partitioning;
  return copy;
}

absl::StatusOr<Check> CheckForChild(const Editor& editor, const Table& parent,
                                    const Check& original, const Table& child) {
  ASSIGN_OR_RETURN(StoredExpression copy,
                   StoreCopy(editor, parent, original.condition, child, kBooleanType));
  return Check{.name = original.name,
               .condition = std::move(copy.definition),
               .validated = original.validated,
               .inherited = !parent.partitioning};
}

absl::Status AddOrMergeCheck(Check check, Table* table, Editor* editor) {
  const auto known = std::ranges::find(table->checks, check.name, &Check::name);
  if (known == table->checks.end() || (!known->inherited && !check.inherited) ||
      !HaveSameText(*editor, *table, known->condition, *table, check.condition)) {
    RETURN_IF_ERROR(CheckConstraintNameFree(*table, check.name));
    table->checks.push_back(std::move(check));
    return absl::OkStatus();
  }
  const char* const conflict = known->no_inherit                      ? "non-inherited"
                               : check.no_inherit                     ? "inherited"
                               : check.validated && !known->validated ? "NOT VALID"
                                                                      : nullptr;
  if (conflict != nullptr) {
    return Error(sqlstate::kInvalidObjectDefinition, "constraint ", Quoted(check.name),
                 " conflicts with ", conflict, " constraint on relation ", Quoted(table->name));
  }
  editor->Notice("merging constraint " + Quoted(check.name) + " with inherited definition");
  known->inherited &= check.inherited;
  return absl::OkStatus();
}

absl::Status Apply(const AlterTable::SetParent& action, Table* table, Editor* editor) {
  if (table->partition || (table->partitioning && action.inherits)) {
    return Error(sqlstate::kWrongObjectType, "cannot change inheritance of ",
                 table->partition ? "a partition" : "partitioned table");
  }
  ASSIGN_OR_RETURN(const Table* const parent,
                   Require(*editor, syntax::ObjectKind::kTable, action.parent));
  if (!action.inherits && std::erase(table->parents, parent->id) == 0) {
    return Error(sqlstate::kUndefinedTable, "relation ", Quoted(parent->name),
                 " is not a parent of relation ", Quoted(table->name));
  }
  AdoptOrphanedParts(*editor, table);
  if (!action.inherits) {
    // Otherwise its owner could take the rows out of the audit trail.
    if (!table->temporary())
      table->audit = std::max(table->audit, AuditInForce(editor->original(), *parent));
    return absl::OkStatus();
  }
  RETURN_IF_ERROR(CheckMayBecomeChild(*editor, *parent, *table));
  table->parents.push_back(parent->id);
  return absl::OkStatus();
}

absl::Status CheckChangedChildren(Editor* editor) {
  for (const Table* table : editor->Changed()) {
    for (const TableId id : table->parents) {
      const Table& parent = *editor->Find(id);
      if (parent.interleave_in || table->interleave_in)
        return NotSupported("inheritance with an interleaved table");
      // CASCADE reaches a column that is generated only in the child.
      for (const Column& column : parent.columns) {
        if (column.hidden || PassesOnColumn(*table, column.name)) continue;
        return Error(sqlstate::kInvalidTableDefinition, "cannot drop inherited ",
                     OfRelation("column", column.name, *table));
      }
    }
  }
  return absl::OkStatus();
}

}  // namespace sql::define
