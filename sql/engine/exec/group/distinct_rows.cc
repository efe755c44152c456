#include "sql/engine/exec/group/distinct_rows.h"

#include <numeric>

#include "runtime/base/status_macros.h"
#include "sql/engine/exec/column_flow.h"
#include "sql/engine/exec/spill/row_store.h"

namespace sql {

absl::StatusOr<bool> DistinctRows::Add(const Row& key, const Row& row) {
  seen_.CloseIfFull(0);
  const size_t known = seen_.table().size();
  ASSIGN_OR_RETURN(const uint32_t number, seen_.Add(key));
  if (number != ColumnKeys::kAbsent) return number == known;
  Row entry = row;
  entry.resize(width_);
  for (size_t part = 0; part < key.size(); ++part) entry[seen_.slots()[part]] = key[part];
  if (keeps_order_) entry.emplace_back(next_number_++);
  RETURN_IF_ERROR(seen_.Defer(std::move(entry)));
  return false;
}

absl::Status DistinctRows::KeepFirsts(ColumnBatch* batch) {
  const Selection all = std::exchange(batch->selected, {});
  for (RowNumbers left = all; !left.empty();) {
    seen_.CloseIfFull(0);
    const RowNumbers rows = left.first(seen_.RowsAtOnce(batch->columns, left));
    left.remove_prefix(rows.size());
    std::vector<ColumnValuesPtr> entries =
        rows.size() == batch->size ? batch->columns : GatherColumns(batch->columns, rows);
    size_t known = seen_.table().size();
    ASSIGN_OR_RETURN(const std::vector<uint32_t> numbers, seen_.Add(entries, rows.size()));
    Selection unknown;
    for (uint32_t i = 0; i < rows.size(); ++i) {
      if (numbers[i] == ColumnKeys::kAbsent) unknown.push_back(i);
      if (numbers[i] != known) continue;
      batch->selected.push_back(rows[i]);
      ++known;
    }
    if (!unknown.empty() && keeps_order_ && entries.size() == width_) {
      std::vector<int64_t> places(rows.size());
      std::iota(places.begin(), places.end(), next_number_);
      next_number_ += std::ssize(places);
      entries.push_back(ShareColumn(ColumnValues::OfIntegers(std::move(places))));
    }
    RETURN_IF_ERROR(seen_.Defer(SpillingKeys::Kind::kRows, entries, unknown));
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> DistinctRows::Finish() {
  RETURN_IF_ERROR(seen_.EndPass());
  const bool has_deferred = seen_.has_further_pass();
  if (has_deferred && keeps_order_) RETURN_IF_ERROR(SortFirsts());
  seen_.BeginPass();
  if (firsts_ != nullptr) RETURN_IF_ERROR(firsts_->Finish());
  return has_deferred;
}

absl::StatusOr<ColumnBatch> DistinctRows::NextOfPass() {
  for (;;) {
    ASSIGN_OR_RETURN(ColumnBatch batch, seen_.Read(SpillingKeys::Kind::kRows));
    RETURN_IF_ERROR(batch.size == 0 ? seen_.EndPass() : KeepFirsts(&batch));
    if (batch.size == 0 || !batch.selected.empty()) return batch;
  }
}

absl::Status DistinctRows::SortFirsts() {
  firsts_ = std::make_unique<RowSorter>(std::vector<SortColumn>{{width_, kBigintType}}, &budget_);
  while (seen_.has_further_pass()) {
    seen_.BeginPass();
    for (;;) {
      ASSIGN_OR_RETURN(const ColumnBatch batch, NextOfPass());
      if (batch.selected.empty()) break;
      for (const uint32_t row : batch.selected)
        RETURN_IF_ERROR(firsts_->AddToRun(RowOfBatch(batch, row)));
    }
    RETURN_IF_ERROR(firsts_->EndRun());
  }
  return absl::OkStatus();
}

absl::StatusOr<ColumnBatch> DistinctRows::Take() {
  if (firsts_ != nullptr) {
    ASSIGN_OR_RETURN(const Batch rows,
                     CollectBatch(firsts_->remaining(), [this] { return firsts_->Take(); }));
    return ColumnBatch::OfRows(rows, width_);
  }
  ASSIGN_OR_RETURN(ColumnBatch batch, NextOfPass());
  if (!batch.selected.empty()) return batch;
  seen_.BeginPass();
  return NextOfPass();
}

void DistinctRows::Rewind() {
  seen_.Rewind();
  firsts_.reset();
  keeps_order_ = true;
  next_number_ = 0;
}

}  // namespace sql
