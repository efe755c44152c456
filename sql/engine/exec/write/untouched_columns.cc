#include "sql/engine/exec/write/untouched_columns.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "sql/engine/plan/attribute.h"
#include "sql/engine/plan/definitions/table_rules.h"

namespace sql {
namespace {

// Returns the columns that are not in `used`, and that neither the scan nor the writer needs. The
// slots of the plan's expressions are positions in the table if the result is not empty.
template <typename ChangePlan>
std::vector<size_t> ColumnsBesides(AttributeSet used, const ChangePlan& plan,
                                   const TableWriter& writer) {
  const Table& table = *plan.table;
  const auto* const scan = std::get_if<ScanPlan>(&plan.input->node);
  if (scan == nullptr || scan->table != &table || scan->partitions != nullptr || table.partition ||
      !plan.rules->triggers.empty() || scan->columns.size() != table.columns.size() ||
      !std::ranges::is_sorted(scan->columns)) {
    return {};
  }
  if (scan->filter != nullptr) AddAttributes(*scan->filter, &used);
  used.AddAll(AttributesOf(plan.returning));
  std::vector<size_t> others;
  for (size_t i = 0; i < table.columns.size(); ++i) {
    if (!used.Has(i) && !table.columns[i].is_index_expression() && !writer.Needs(i))
      others.push_back(i);
  }
  return others;
}

}  // namespace

std::vector<size_t> UntouchedColumns(const UpdatePlan& plan, const TableWriter& writer) {
  if (!plan.policies.updated.empty()) return {};
  const TableRules& rules = *plan.rules;
  AttributeSet changing;
  for (const size_t column : plan.columns) changing.Add(column);
  AttributeSet used = AttributesOf(plan.values);
  used.AddAll(AttributesOf(rules.checks));
  for (const ComputedColumn& generated : rules.generated) {
    changing.Add(generated.column);
    AddAttributes(*generated.value, &used);
  }
  used.AddAll(changing);
  // A referenced key is in an index, which the writer knows of. A referencing one need not be.
  for (const BoundReference& reference : rules.parents) {
    const auto changes = [&changing](size_t column) { return changing.Has(column); };
    if (std::ranges::none_of(reference.child_columns, changes)) continue;
    for (const size_t column : reference.child_columns) used.Add(column);
  }
  return ColumnsBesides(std::move(used), plan, writer);
}

std::vector<size_t> UntouchedColumns(const DeletePlan& plan, const TableWriter& writer) {
  return ColumnsBesides({}, plan, writer);
}

}  // namespace sql
