#include "sql/services/subscriptions/apply/footprint.h"

#include <algorithm>

namespace sql::subscriptions {

void Footprint::Add(const Touch& touch) {
  touches_.push_back(touch);
  if (touch.row != 0) rows_.insert(touch.row);
  TableUse& use = tables_[touch.table];
  use.is_whole |= touch.kind == Touch::Kind::kTable;
  if (touch.kind != Touch::Kind::kInsert) ++use.searches;
}

bool Footprint::WaitsAsAWhole(uint64_t table, absl::Span<const Footprint* const> earlier,
                              double rows) const {
  // A statement that changes a larger share of a table may scan it, and so lock all of it.
  constexpr double kRowsPerSearchMin = 16;
  const auto may_lock_all = [table, rows](const Footprint* batch) {
    const auto use = batch->tables_.find(table);
    return use != batch->tables_.end() &&
           (use->second.is_whole ||
            kRowsPerSearchMin * static_cast<double>(use->second.searches) >= rows);
  };
  return may_lock_all(this) || std::ranges::any_of(earlier, may_lock_all);
}

std::vector<bool> Footprint::Waiting(absl::Span<const Footprint* const> earlier,
                                     absl::FunctionRef<double(uint64_t)> rows_of) const {
  absl::flat_hash_set<uint64_t> whole;
  for (const auto& [table, use] : tables_) {
    if (WaitsAsAWhole(table, earlier, rows_of(table))) whole.insert(table);
  }
  std::vector<bool> waiting;
  waiting.reserve(touches_.size());
  for (const Touch& touch : touches_) {
    waiting.push_back(std::ranges::any_of(
        earlier, [&touch](const Footprint* batch) { return batch->rows_.contains(touch.row); }));
    // An insert after it may have an equal key in another spelling, such as 1.0 and 1.00.
    if (waiting.back() && touch.kind == Touch::Kind::kDelete) whole.insert(touch.table);
  }
  for (size_t i = 0; i < touches_.size(); ++i) {
    if (whole.contains(touches_[i].table)) waiting[i] = true;
  }
  return waiting;
}

}  // namespace sql::subscriptions
