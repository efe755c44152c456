#include "sql/exec/row_order.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "runtime/status_macros.h"
#include "sql/exec/step.h"
#include "sql/expression/value_budget.h"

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

int RowOrder::CompareFirst(size_t count, const Row& a, const Row& b) const {
  for (size_t i = 0; i < count; ++i) {
    const Key& key = keys_[i];
    const int compared = CompareForSort(key.type, key.order, a[key.slot], b[key.slot]);
    if (compared != 0) return compared;
  }
  return 0;
}

void RowOrder::Sort(std::vector<Row>* rows) const {
  std::vector<size_t> places(rows->size());
  std::iota(places.begin(), places.end(), 0);
  std::sort(places.begin(), places.end(), [&](size_t a, size_t b) {
    const int compared = Compare((*rows)[a], (*rows)[b]);
    return compared != 0 ? compared < 0 : a < b;
  });
  std::vector<Row> sorted;
  sorted.reserve(rows->size());
  for (const size_t place : places) sorted.push_back(std::move((*rows)[place]));
  *rows = std::move(sorted);
}

}  // namespace sql
