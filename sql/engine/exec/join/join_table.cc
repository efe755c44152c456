#include "sql/engine/exec/join/join_table.h"

#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/exec/key_table.h"

namespace sql {

JoinShape::JoinShape(HashJoinRules from)
    : rules(std::move(from)),
      kind(rules.plan.kind == JoinKind::kNullAnti ? JoinKind::kAnti : rules.plan.kind),
      left_width(rules.plan.left->output.size()),
      right_width(rules.plan.right->output.size()),
      key_types(TypesOf(rules.plan.left_keys)),
      left_keys(rules.plan.left_keys, left_width),
      right_keys(rules.plan.right_keys, right_width) {
  const ExpressionPtr& condition = rules.plan.condition;
  if (condition != nullptr && RunsByBatch(*condition)) filter.emplace(condition);
  probes_on_any_thread =
      !rules.matches_once &&
      (condition == nullptr || (filter && VolatilityOf(*condition) == Volatility::kImmutable));
}

ColumnBatch JoinShape::ToKeep(ColumnBatch keyed) const {
  std::vector<ColumnValuesPtr> keys = right_keys.Of(keyed);
  if (!rules.nulls_match && !keeps_unmatched_right()) {
    if (const RowFlags nulls = NullsInAny(keys); !nulls.empty())
      std::erase_if(keyed.selected, [&nulls](uint32_t row) { return nulls[row] != 0; });
  }
  if (!needs_right()) keyed.columns = std::move(keys);
  return keyed;
}

absl::StatusOr<size_t> JoinTable::Add(ColumnSpan columns, RowNumbers rows) {
  ASSIGN_OR_RETURN(size_t added, kept_.Add(columns, rows));
  while (added < rows.size() && drops_repeats_) {
    RETURN_IF_ERROR(DropRepeatedKeys());
    ASSIGN_OR_RETURN(const size_t more, kept_.Add(columns, rows.subspan(added)));
    added += more;
  }
  return added;
}

// Only the existence of a key matters. This is worth repeating while it frees half of the table.
absl::Status JoinTable::DropRepeatedKeys() {
  ASSIGN_OR_RETURN(const auto all, ProbeTable::Make(shape_.key_types, kept_.Finish()));
  kept_.Clear();
  RETURN_IF_ERROR(kept_.AddAll(all->rows().columns, all->FirstRows()));
  drops_repeats_ = 2 * kept_.size() <= all->rows().size && !kept_.full();
  return absl::OkStatus();
}

absl::Status JoinTable::Index() {
  if (empty()) return absl::OkStatus();
  ColumnBatch rows = kept_.Finish();
  if (shape_.needs_right()) {
    const std::vector<ColumnValuesPtr> keys = shape_.KeysOfKept(rows);
    rows.columns.resize(shape_.right_width);
    rows.columns.insert(rows.columns.end(), keys.begin(), keys.end());
  }
  if (shape_.keeps_unmatched_right()) matched_ = std::vector<std::atomic<bool>>(rows.size);
  if (shape_.rules.matches_once) used_.resize(rows.size);
  ASSIGN_OR_RETURN(index_, ProbeTable::Make(shape_.key_types, std::move(rows)));
  return absl::OkStatus();
}

ColumnBatch JoinTable::TakeUnmatched(size_t count) {
  Selection rows;
  for (; next_unmatched_ < matched_.size() && rows.size() < count; ++next_unmatched_) {
    if (!matched_[next_unmatched_].load(std::memory_order_relaxed)) rows.push_back(next_unmatched_);
  }
  if (rows.empty()) return {};
  std::vector<ColumnValuesPtr> columns(shape_.left_width,
                                       ShareColumn(ColumnValues::OfConstant(Datum(), rows.size())));
  for (size_t slot = 0; slot < shape_.right_width; ++slot)
    columns.push_back(ShareColumn(index_->rows().columns[slot]->Gather(rows)));
  return ColumnBatch::Of(std::move(columns), rows.size());
}

}  // namespace sql
