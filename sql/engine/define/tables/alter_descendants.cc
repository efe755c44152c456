#include "sql/engine/define/tables/alter_descendants.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/layout/inheritance.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/define/columns.h"
#include "sql/engine/define/commands.h"
#include "sql/engine/define/dependencies.h"
#include "sql/engine/define/drop.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/define/names.h"
#include "sql/engine/define/tables/inheritance.h"
#include "sql/engine/define/tables/inherited_parts.h"
#include "sql/engine/define/tables/partitions.h"

namespace sql::define {

namespace {

class InheritedAlteration {
 public:
  InheritedAlteration(bool only, Table* table, Editor* editor,
                      absl::FunctionRef<absl::Status(Table*)> apply)
      : table_(*table),
        editor_(*editor),
        apply_(apply),
        descendants_(DescendantIdsOf(*editor, table->id)),
        only_(only) {}

  absl::Status operator()(const AlterTable::AddColumn& action) const {
    if (descendants_.empty() || table_.FindColumn(action.column.name)) return apply_(&table_);
    RETURN_IF_ERROR(RefuseOnly("column must be added to child tables too"));
    if (action.column.identity)
      return Refuse("cannot recursively add identity column to table that has child tables");
    const size_t checks = table_.checks.size();
    RETURN_IF_ERROR(apply_(&table_));
    const Column& added = table_.columns[*table_.FindColumn(action.column.name)];
    RETURN_IF_ERROR(PassDown([&](Table* child) { return AddColumnTo(added, child); }));
    return PassDownChecksFrom(checks);
  }

  absl::Status operator()(const AlterTable::AddConstraint& action) const {
    const size_t checks = table_.checks.size();
    RETURN_IF_ERROR(apply_(&table_));
    if (action.constraint.kind != syntax::Constraint::Kind::kPrimaryKey)
      return PassDownChecksFrom(checks);
    return ForEachDescendant([this](Table* below) {
      for (const IndexColumn& key : table_.FindPrimaryKey()->columns)
        below->columns[*below->FindColumn(table_.columns[key.column].name)].not_null = true;
      return absl::OkStatus();
    });
  }

  absl::Status operator()(const AlterTable::DropColumn& action) const {
    const Part part{Part::Kind::kColumn, table_.id, action.column};
    if (!PassesOn(table_, part)) return apply_(&table_);
    if (Inherits(table_, part)) return Refuse("cannot drop inherited column " + Quoted(part.name));
    return DropWithCopies(part, action.cascade);
  }

  absl::Status operator()(const AlterTable::DropConstraint& action) const {
    const Part part{Part::Kind::kCheck, table_.id, action.name};
    if (!PassesOn(table_, part)) return apply_(&table_);
    if (Inherits(table_, part))
      return Refuse("cannot drop inherited " + OfRelation("constraint", part.name, table_));
    return DropWithCopies(part, action.cascade);
  }

  absl::Status operator()(const AlterTable::SetType& action) const {
    const Part part{Part::Kind::kColumn, table_.id, action.column.name};
    if (!PassesOn(table_, part)) return apply_(&table_);
    if (const Table* const heir = FindHeirOfOthers(part)) {
      return Refuse("cannot alter inherited " + (heir == &table_
                                                     ? "column " + Quoted(part.name)
                                                     : OfRelation("column", part.name, *heir)));
    }
    RETURN_IF_ERROR(RefuseOnly("type of inherited column " + Quoted(part.name) +
                               " must be changed in child tables too"));
    return ApplyToAll();
  }

  absl::Status operator()(const AlterTable::RenameColumn& action) const {
    return Rename({Part::Kind::kColumn, table_.id, action.from}, "inherited column ");
  }

  absl::Status operator()(const AlterTable::RenameConstraint& action) const {
    return Rename({Part::Kind::kCheck, table_.id, action.from}, "inherited constraint ");
  }

  absl::Status operator()(const AlterTable::DropExpression& action) const {
    if (only_ && !descendants_.empty()) {
      return Error(sqlstate::kFeatureNotSupported,
                   "ALTER TABLE / DROP EXPRESSION must be applied to child tables too");
    }
    if (!Inherits(table_, {Part::Kind::kColumn, table_.id, action.column})) return ApplyToAll();
    return Refuse("cannot drop generation expression from inherited column");
  }

  absl::Status operator()(const AlterTable::ValidateConstraint& action) const {
    const auto check = std::ranges::find(table_.checks, action.name, &Check::name);
    if (check == table_.checks.end() || check->no_inherit || check->validated)
      return apply_(&table_);
    RETURN_IF_ERROR(RefuseOnly("constraint must be validated on child tables too"));
    return ApplyToAll();
  }

  absl::Status operator()(const AlterTable::SetNotNull& /*action*/) const { return ApplyToAll(); }
  absl::Status operator()(const AlterTable::SetDefault& /*action*/) const { return ApplyToAll(); }

  // PostgreSQL passes these two on. They change nothing here, but need the same rights.
  absl::Status operator()(const AlterTable::Hint& action) const {
    RETURN_IF_ERROR(apply_(&table_));
    using Kind = AlterTable::Hint::Kind;
    if (only_ || (action.kind != Kind::kStatistics && action.kind != Kind::kStorage))
      return absl::OkStatus();
    const Rights rights(editor_.original());
    for (const TableId id : descendants_) RETURN_IF_ERROR(rights.RequireOwner(*editor_.Find(id)));
    return absl::OkStatus();
  }

  // All other actions concern only the table that they name.
  template <typename Other>
  absl::Status operator()(const Other& /*action*/) const {
    return apply_(&table_);
  }

 private:
  using Step = absl::FunctionRef<absl::Status(Table*)>;

  static absl::Status Refuse(const std::string& message) {
    return Error(sqlstate::kInvalidTableDefinition, message);
  }
  absl::Status RefuseOnly(const std::string& message) const {
    return only_ && !descendants_.empty() ? Refuse(message) : absl::OkStatus();
  }

  static bool PassesOn(const Table& table, const Part& part) {
    return part.kind == Part::Kind::kColumn ? PassesOnColumn(table, part.name)
                                            : PassesOnCheck(table, part.name);
  }
  // Whether the table has a column or check of this name from a parent that is not `ignored`.
  bool Inherits(const Table& table, const Part& part, const std::set<TableId>& ignored = {}) const {
    return std::ranges::any_of(table.parents, [&](TableId id) {
      return !ignored.contains(id) && PassesOn(*editor_.Find(id), part);
    });
  }
  // Returns a table that would differ from one of its parents if the part changed, or null.
  const Table* FindHeirOfOthers(const Part& part) const {
    if (Inherits(table_, part)) return &table_;
    std::set<TableId> changing(descendants_.begin(), descendants_.end());
    changing.insert(table_.id);
    for (const TableId id : descendants_) {
      if (Inherits(*editor_.Find(id), part, changing)) return editor_.Find(id);
    }
    return nullptr;
  }

  absl::Status EditDescendant(TableId id, Step step) const {
    RETURN_IF_ERROR(Rights(editor_.original()).RequireOwner(*editor_.Find(id)));
    return editor_.EditInStep(id, step);
  }
  absl::Status ForEachDescendant(Step step) const {
    if (only_) return absl::OkStatus();
    for (const TableId id : descendants_) RETURN_IF_ERROR(EditDescendant(id, step));
    return absl::OkStatus();
  }
  absl::Status ApplyToAll() const {
    RETURN_IF_ERROR(apply_(&table_));
    return ForEachDescendant(apply_);
  }

  // Calls `change` for each child, and goes on below those for which it returns true. A table with
  // several parents may be reached several times.
  absl::Status PassDown(absl::FunctionRef<absl::StatusOr<bool>(Table*)> change) const {
    std::vector<TableId> changed = {table_.id};
    const auto step = [&](Table* child) -> absl::Status {
      ASSIGN_OR_RETURN(const bool goes_on, change(child));
      if (goes_on) changed.push_back(child->id);
      return absl::OkStatus();
    };
    for (size_t next = 0; next < changed.size();) {
      for (const TableId id : ChildIdsOf(editor_, changed[next++]))
        RETURN_IF_ERROR(EditDescendant(id, step));
    }
    return absl::OkStatus();
  }

  // Returns false if the child has the column already.
  absl::StatusOr<bool> AddColumnTo(const Column& added, Table* child) const {
    if (PassesOnColumn(*child, added.name)) {
      RETURN_IF_ERROR(CheckTypeInChild(added, *child));
      editor_.Notice(absl::StrCat("merging definition of column ", Quoted(added.name),
                                  " for child ", Quoted(child->name)));
      return false;
    }
    ASSIGN_OR_RETURN(Column copy, ColumnForChild(editor_, table_, added));
    RETURN_IF_ERROR(AppendColumn(std::move(copy), child));
    RETURN_IF_ERROR(FillNewColumn(&child->columns.back(), child, &editor_));
    return true;
  }

  absl::Status PassDownChecksFrom(size_t first) const {
    for (size_t i = first; i < table_.checks.size(); ++i) {
      const Check& added = table_.checks[i];
      if (added.no_inherit) continue;
      RETURN_IF_ERROR(RefuseOnly("constraint must be added to child tables too"));
      const auto add = [&](Table* child) -> absl::StatusOr<bool> {
        const size_t before = child->checks.size();
        ASSIGN_OR_RETURN(Check copy, CheckForChild(editor_, table_, added, *child));
        RETURN_IF_ERROR(AddOrMergeCheck(std::move(copy), child, &editor_));
        return child->checks.size() > before;
      };
      RETURN_IF_ERROR(PassDown(add));
    }
    return absl::OkStatus();
  }

  // A child keeps the part if it has defined it itself, or has it from another parent.
  absl::Status DropWithCopies(const Part& part, bool cascade) const {
    std::vector<Part> parts = {part};
    std::set<TableId> losing = {table_.id};
    const auto drop = [&](Table* child) -> absl::StatusOr<bool> {
      if (!PassesOn(*child, part)) return false;
      bool& inherited = part.kind == Part::Kind::kColumn
                            ? child->columns[*child->FindColumn(part.name)].inherited
                            : std::ranges::find(child->checks, part.name, &Check::name)->inherited;
      inherited &= !only_;
      if (!inherited || Inherits(*child, part, losing) || !losing.insert(child->id).second)
        return false;
      parts.push_back({part.kind, child->id, part.name});
      return true;
    };
    RETURN_IF_ERROR(PassDown(drop));
    return DropParts(parts, cascade, &editor_);
  }

  absl::Status Rename(const Part& part, const char* noun) const {
    if (!PassesOn(table_, part)) return apply_(&table_);
    const std::string what = noun + Quoted(part.name);
    RETURN_IF_ERROR(RefuseOnly(what + " must be renamed in child tables too"));
    return FindHeirOfOthers(part) != nullptr ? Refuse("cannot rename " + what) : ApplyToAll();
  }

  Table& table_;
  Editor& editor_;
  const Step apply_;
  const std::vector<TableId> descendants_;
  const bool only_;
};

// Whether an action also needs the ownership of the table's partitions. As in PostgreSQL, changes
// of columns and checks do. Changes of indexes, foreign keys and triggers do not.
struct NeedsPartitionOwners {
  bool operator()(const AlterTable::AddColumn& action) const {
    return !table.FindColumn(action.column.name);
  }
  bool operator()(const AlterTable::DropColumn& action) const {
    return table.FindColumn(action.column).has_value();
  }
  bool operator()(const AlterTable::AddConstraint& action) const {
    using Kind = syntax::Constraint::Kind;
    if (action.constraint.kind != Kind::kPrimaryKey) return action.constraint.kind == Kind::kCheck;
    return std::ranges::any_of(action.constraint.columns,
                               [this](const std::string& name) { return IsNullable(name); });
  }
  bool operator()(const AlterTable::DropConstraint& action) const {
    return std::ranges::count(table.checks, action.name, &Check::name) > 0;
  }
  bool operator()(const AlterTable::RenameConstraint& action) const {
    return std::ranges::count(table.checks, action.from, &Check::name) > 0;
  }
  bool operator()(const AlterTable::SetNotNull& action) const {
    return !action.not_null || IsNullable(action.column);
  }
  bool operator()(const AlterTable::Hint& action) const {
    using Kind = AlterTable::Hint::Kind;
    return action.kind == Kind::kStatistics || action.kind == Kind::kStorage;
  }
  bool operator()(const AlterTable::SetType& /*action*/) const { return true; }
  bool operator()(const AlterTable::SetDefault& /*action*/) const { return true; }
  bool operator()(const AlterTable::RenameColumn& /*action*/) const { return true; }
  bool operator()(const AlterTable::DropExpression& /*action*/) const { return true; }
  template <typename Other>
  bool operator()(const Other& /*action*/) const {
    return false;
  }

  bool IsNullable(const std::string& name) const {
    const std::optional<size_t> position = table.FindColumn(name);
    return position.has_value() && !table.columns[*position].not_null;
  }

  const Table& table;
};

}  // namespace

absl::Status RequirePartitionOwners(const AlterTable::Action& action, const Table& table,
                                    const Editor& editor) {
  if (!table.partitioning || !std::visit(NeedsPartitionOwners{table}, action))
    return absl::OkStatus();
  const Rights rights(editor.original());
  for (const Table* each : TreeOf(editor, table)) {
    if (each->id != table.id) RETURN_IF_ERROR(rights.RequireOwner(*each));
  }
  return absl::OkStatus();
}

absl::Status AlterWithDescendants(const AlterTable::Action& action, bool only, Table* table,
                                  Editor* editor, absl::FunctionRef<absl::Status(Table*)> apply) {
  if (table->parents.empty() && ChildIdsOf(*editor, table->id).empty()) return apply(table);
  return std::visit(InheritedAlteration(only, table, editor, apply), action);
}

}  // namespace sql::define
