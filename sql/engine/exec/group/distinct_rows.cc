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
  if (run_.keeps_order) entry.emplace_back(run_.next_number++);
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
    if (!unknown.empty() && run_.keeps_order && entries.size() == width_) {
      std::vector<int64_t> places(rows.size());
      std::iota(places.begin(), places.end(), run_.next_number);
      run_.next_number += std::ssize(places);
      entries.push_back(ShareColumn(ColumnValues::OfIntegers(std::move(places))));
    }
    RETURN_IF_ERROR(seen_.Defer(SpillingKeys::Kind::kRows, entries, unknown));
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> DistinctRows::Finish() {
  RETURN_IF_ERROR(seen_.EndPass());
  const bool has_deferred = seen_.has_further_pass();
  if (has_deferred && run_.keeps_order) RETURN_IF_ERROR(SortFirsts());
  seen_.BeginPass();
  if (run_.firsts != nullptr) RETURN_IF_ERROR(run_.firsts->Finish());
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
  run_.firsts =
      std::make_unique<RowSorter>(std::vector<SortColumn>{{width_, kBigintType}}, &budget_);
  while (seen_.has_further_pass()) {
    seen_.BeginPass();
    for (;;) {
      ASSIGN_OR_RETURN(const ColumnBatch batch, NextOfPass());
      if (batch.selected.empty()) break;
      for (const uint32_t row : batch.selected)
        RETURN_IF_ERROR(run_.firsts->AddToRun(RowOfBatch(batch, row)));
    }
    RETURN_IF_ERROR(run_.firsts->EndRun());
  }
  return absl::OkStatus();
}

absl::StatusOr<ColumnBatch> DistinctRows::Take() {
  if (run_.firsts != nullptr) {
    ASSIGN_OR_RETURN(const Batch rows, CollectBatch(run_.firsts->remaining(),
                                                    [this] { return run_.firsts->Take(); }));
    return ColumnBatch::OfRows(rows, width_);
  }
  ASSIGN_OR_RETURN(ColumnBatch batch, NextOfPass());
  if (!batch.selected.empty()) return batch;
  seen_.BeginPass();
  return NextOfPass();
}

void DistinctRows::Rewind() {
  seen_.Rewind();
  run_ = {};
}

}  // namespace sql
