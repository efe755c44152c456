#include "sql/engine/commands/remote_estimate.h"

#include <algorithm>
#include <variant>

#include "absl/strings/str_format.h"
#include "sql/engine/plan/estimates/estimates.h"

namespace sql {
namespace {

struct HandledRows {
  double before_first = 0;  // Until the step returns its first row.
  double total = 0;
};

HandledRows RowsHandledBy(const ExplainedStep& step, TableSizes* sizes) {
  if (step.plan == nullptr) return {.total = step.rows * kLookupCost};
  const Plan::Node& node = step.plan->node;
  HandledRows rows;
  for (const ExplainedStep& input : step.inputs) {
    if (input.is_fallback) continue;
    const HandledRows more = RowsHandledBy(input, sizes);
    rows.before_first += more.before_first;
    rows.total += more.total;
  }
  if (std::holds_alternative<SortPlan>(node) || std::holds_alternative<AggregatePlan>(node))
    rows.before_first = rows.total;
  const auto* const scan = std::get_if<ScanPlan>(&node);
  if (scan != nullptr && scan->spans.empty() && scan->limit == nullptr && step.inputs.empty())
    rows.total += std::max(sizes->RowsOf(scan->table->id).value_or(step.rows), kTableRowsMin);
  rows.total += step.rows;
  return rows;
}

}  // namespace

std::string RemoteEstimateNote(const ExplainedStep& step, TableSizes* sizes) {
  constexpr double kCostOfRow = 0.01;
  constexpr int kVariableWidth = 32;  // PostgreSQL assumes the same without statistics.
  int width = 0;
  if (step.plan != nullptr) {
    for (const OutputColumn& column : step.plan->output)
      width += LengthOf(column.type) > 0 ? LengthOf(column.type) : kVariableWidth;
  }
  const HandledRows rows = RowsHandledBy(step, sizes);
  return absl::StrFormat("  (cost=%.2f..%.2f rows=%.0f width=%d)", rows.before_first * kCostOfRow,
                         rows.total * kCostOfRow, std::max(step.rows, 1.0), width);
}

}  // namespace sql
