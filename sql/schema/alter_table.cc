#include "sql/schema/alter_table.h"

#include <algorithm>
#include <functional>
#include <string>
#include <variant>
#include <vector>

#include "runtime/status_macros.h"
#include "sql/schema/table_edits.h"

namespace sql {
namespace {

using syntax::AlterTable;

// Whether the action may need a scan of all rows, and so leave a pending change.
bool MayLookAtRows(const AlterTable::Action& action) {
  if (const auto* const add = std::get_if<AlterTable::AddColumn>(&action)) {
    return add->column.not_null || !add->constraints.empty();
  }
  const auto* const not_null = std::get_if<AlterTable::SetNotNull>(&action);
  return std::holds_alternative<AlterTable::AddConstraint>(action) ||
         (not_null != nullptr && not_null->not_null);
}

// Whether the action can be rolled back, and so belongs in the first step.
bool IsFirstStep(const AlterTable::Action& action) {
  return MayLookAtRows(action) || std::holds_alternative<AlterTable::AddColumn>(action);
}

bool IsFilling(const Index& index) { return index.state == Index::State::kFilling; }

template <typename T>
bool Contains(const std::vector<T>& list, const T& value) {
  return std::find(list.begin(), list.end(), value) != list.end();
}

void EraseChecks(Table* table, const std::vector<std::string>& names) {
  std::erase_if(table->checks,
                [&names](const Check& check) { return Contains(names, check.name); });
}

std::vector<std::string> NotNullChecks(const PendingChange& pending) {
  std::vector<std::string> names;
  for (const PendingChange::NotNull& each : pending.not_null) names.push_back(each.check);
  return names;
}

}  // namespace

absl::Status TableAlteration::Begin(TableId id, TablesEditor* tables, Notices* notices) const {
  const TableEdit edit{tables->Edit(id), tables, &session_, notices, written_.position};
  const bool in_order =
      std::none_of(written_.actions.begin(), written_.actions.end(), MayLookAtRows);
  for (const AlterTable::Action& action : written_.actions) {
    if (!in_order && !IsFirstStep(action)) continue;
    RETURN_IF_ERROR(std::visit([&edit](const auto& each) { return Apply(each, edit); }, action));
  }
  PendingChange& pending = edit.table->pending;
  const std::vector<Index>& indexes = edit.table->indexes;
  if (!pending.checks.empty() || !pending.not_null.empty() ||
      std::any_of(indexes.begin(), indexes.end(), IsFilling)) {
    pending.claim = claim_;
    return absl::OkStatus();
  }
  pending = {};
  return in_order ? absl::OkStatus() : End(id, tables, notices);
}

absl::Status TableAlteration::End(TableId id, TablesEditor* tables, Notices* notices) const {
  const TableEdit edit{tables->Edit(id), tables, &session_, notices, written_.position};
  for (const AlterTable::Action& action : written_.actions) {
    if (IsFirstStep(action)) continue;
    RETURN_IF_ERROR(std::visit([&edit](const auto& each) { return Apply(each, edit); }, action));
  }
  return absl::OkStatus();
}

void Finish(Table* table) {
  EraseChecks(table, NotNullChecks(table->pending));
  for (Column& column : table->columns) {
    column.not_null |= std::any_of(
        table->pending.not_null.begin(), table->pending.not_null.end(),
        [&column](const PendingChange::NotNull& each) { return each.column == column.id; });
  }
  const auto is_next = [](const Index& index) { return index.next; };
  if (std::any_of(table->indexes.begin(), table->indexes.end(), is_next)) {
    // The rows have moved to another primary key.
    std::erase_if(table->indexes, std::not_fn(is_next));
    const auto hidden = std::find_if(table->columns.begin(), table->columns.end(),
                                     [](const Column& column) { return column.hidden; });
    if (hidden != table->columns.end()) {
      for (Index& index : table->indexes) {
        std::erase(index.include, static_cast<size_t>(hidden - table->columns.begin()));
      }
      EraseColumn(static_cast<size_t>(hidden - table->columns.begin()), table);
    }
  }
  for (Index& index : table->indexes) {
    index.state = Index::State::kPublic;
    index.next = false;
  }
  table->pending = {};
}

void TakeBack(Table* table) {
  std::erase_if(table->indexes, IsFilling);
  EraseChecks(table, table->pending.checks);
  EraseChecks(table, NotNullChecks(table->pending));
  for (const ColumnId column : table->pending.columns) {
    const auto found = std::find_if(table->columns.begin(), table->columns.end(),
                                    [column](const Column& each) { return each.id == column; });
    if (found != table->columns.end()) {
      EraseColumn(static_cast<size_t>(found - table->columns.begin()), table);
    }
  }
  table->pending = {};
}

}  // namespace sql
