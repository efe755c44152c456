#include "sql/engine/exec/row_order.h"

#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/exec/step.h"
#include "sql/engine/expression/value_budget.h"

namespace sql {

RowOrder::RowOrder(const std::vector<SortKey>* keys, size_t width, const ExecutionContext* context)
    : width_(width), context_(*context) {
  for (const SortKey& key : *keys) {
    const auto* const column = As<ColumnRef>(key.expression);
    keys_.push_back({.slot = column != nullptr ? column->slot : width_ + computed_.size(),
                     .type = key.expression->type,
                     .order = key.order});
    if (column == nullptr) computed_.push_back(key.expression.get());
  }
}

absl::Status RowOrder::AddKeys(Row* row) const {
  if (computed_.empty()) return absl::OkStatus();
  ValueBudget budget;
  row->reserve(width_ + computed_.size());
  for (const Expression* const expression : computed_) {
    ASSIGN_OR_RETURN(Datum value, Evaluate(*expression, On(&context_, row)));
    if (!budget.Add(value)) return ValueBudget::Exceeded();
    row->push_back(std::move(value));
  }
  return absl::OkStatus();
}

}  // namespace sql
