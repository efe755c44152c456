#include "sql/engine/plan/column_masks.h"

#include <algorithm>
#include <limits>
#include <variant>

#include "sql/engine/plan/attribute.h"
#include "sql/engine/plan/definitions/table_rules.h"
#include "sql/engine/plan/planned_statement.h"

namespace sql {
namespace {

txn::ColumnMask BitOfColumn(const Column& column) {
  constexpr unsigned kBits = std::numeric_limits<txn::ColumnMask>::digits - 1;
  static_assert(txn::kRowPresence == 1);
  return txn::ColumnMask{2} << (column.id.value() % kBits);
}

bool DependsOnAny(const TableRules& rules, const Index& index, const AttributeSet& columns) {
  const auto is_one = [&columns](size_t column) { return columns.Has(column); };
  return std::ranges::any_of(index.columns, is_one, &IndexColumn::column) ||
         rules.Of(index).inputs.HasAnyOf(columns) ||
         (&index != &rules.table->primary() && std::ranges::any_of(index.include, is_one));
}

// Whether the update reads each row once, and does no more than to write it back under its key.
bool TouchesOnlyItsRows(const UpdatePlan& update, const AttributeSet& assigned) {
  const TableRules& rules = *update.rules;
  const auto* const scan = std::get_if<ScanPlan>(&update.input->node);
  if (scan == nullptr || scan->table != update.table || scan->partitions != nullptr ||
      scan->hashed != nullptr || !scan->keys.empty()) {
    return false;
  }
  if (!rules.triggers.empty() || !rules.generated.empty() || rules.bound != nullptr ||
      !update.policies.updated.empty() || AnyWaits(rules.checks) || AnyWaits(update.values) ||
      AnyWaits(update.returning)) {
    return false;
  }
  const auto is_rewritten = [&](const Index& index) {
    return DependsOnAny(rules, index, assigned);
  };
  const auto is_checked = [&assigned](const BoundReference& reference) {
    return std::ranges::any_of(reference.child_columns,
                               [&assigned](size_t column) { return assigned.Has(column); });
  };
  return std::ranges::none_of(update.table->indexes, is_rewritten) &&
         std::ranges::none_of(rules.parents, is_checked);
}

// Whether the call can fail only because a number is out of range.
bool CanOnlyOverflow(const Expression& expression) {
  const auto is_number = [](const Type& type) { return !type.array && IsNumber(type.id); };
  const auto* const call = std::get_if<Call>(&expression.node);
  if (call == nullptr || call->function->routine != nullptr || IsDomain(expression.type)) {
    return false;
  }
  const Function& function = *call->function;
  const bool computes = function.is_operator &&
                        (function.name == "+" || function.name == "-" || function.name == "*");
  // The further arguments of a cast are constants that describe its type.
  const auto from_number = [&](const ExpressionPtr& argument) { return is_number(argument->type); };
  if (!is_number(expression.type) || call->arguments.empty()) return false;
  if (function.is_cast) return from_number(call->arguments.front());
  return computes && std::ranges::all_of(call->arguments, from_number);
}

// Adds the columns that can make the assignment of `value` fail, other than by an overflow.
void AddCausesOfErrors(const Table& table, const Expression& value, bool refuses_null,
                       AttributeSet* causes) {
  if (const auto* const column = std::get_if<ColumnRef>(&value.node)) {
    if (refuses_null && !table.columns[column->slot].not_null) causes->Add(column->slot);
  } else if (CanOnlyOverflow(value)) {
    for (const ExpressionPtr& part : PartsOf(value))
      AddCausesOfErrors(table, *part, refuses_null, causes);
  } else {
    AddAttributes(value, causes);
  }
}

// The slots of all these expressions are positions in the table.
txn::ColumnMask ShownByUpdate(const UpdatePlan& update) {
  const Table& table = *update.table;
  AttributeSet of_new_row = AttributesOf(update.returning);
  of_new_row.AddAll(AttributesOf(update.rules->checks));
  AttributeSet shown = of_new_row;
  if (const ExpressionPtr& filter = std::get<ScanPlan>(update.input->node).filter)
    AddAttributes(*filter, &shown);
  for (size_t i = 0; i < update.columns.size(); ++i) {
    const size_t column = update.columns[i];
    if (of_new_row.Has(column)) AddAttributes(*update.values[i], &shown);
    AddCausesOfErrors(table, *update.values[i], table.columns[column].not_null, &shown);
  }
  txn::ColumnMask mask = txn::kRowPresence;
  shown.ForEach([&](size_t column) { mask |= BitOfColumn(table.columns[column]); });
  return mask;
}

}  // namespace

txn::ColumnMask MaskOfColumns(const Table& table, const std::vector<size_t>& columns) {
  txn::ColumnMask mask = 0;
  for (const size_t column : columns) {
    // A routine of the statement may have dropped the column from a partition.
    mask |= column < table.columns.size() ? BitOfColumn(table.columns[column]) : txn::kAllColumns;
  }
  return mask;
}

UpdateMasks MasksOfUpdate(const PlannedStatement& statement) {
  const auto* const update = std::get_if<UpdatePlan>(&statement.plan->node);
  if (update == nullptr || update->table->indexes.empty() || update->table->is_union() ||
      !statement.changes.empty() || statement.has_locking_clause ||
      statement.isolation != Isolation::kSerializable) {
    return {};
  }
  const TableRules& rules = *update->rules;
  std::vector<size_t> changing = update->columns;
  for (const ComputedColumn& generated : rules.generated) changing.push_back(generated.column);
  AttributeSet assigned;
  for (const size_t column : changing) assigned.Add(column);
  const auto may_assign = [](const BoundTrigger& trigger) {
    const Trigger& definition = *trigger.definition;
    return definition.timing == Trigger::Timing::kBefore && definition.for_each_row &&
           (definition.events & Trigger::kUpdate) != 0;
  };
  const auto is_assigned = [&assigned](const IndexColumn& key) { return assigned.Has(key.column); };
  if (std::ranges::any_of(update->table->primary().columns, is_assigned) ||
      std::ranges::any_of(rules.triggers, may_assign)) {
    return {};
  }
  UpdateMasks masks{.changed = MaskOfColumns(*update->table, changing)};
  if (TouchesOnlyItsRows(*update, assigned)) masks.shown = ShownByUpdate(*update);
  return masks;
}

}  // namespace sql
