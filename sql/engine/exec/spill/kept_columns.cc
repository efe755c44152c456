#include "sql/engine/exec/spill/kept_columns.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"

namespace sql {

size_t RowsThatFit(ColumnSpan columns, RowNumbers rows, size_t bytes, MemoryBudget* budget) {
  size_t fixed = 0;
  absl::InlinedVector<const ColumnValues*, 8> varying;
  for (const ColumnValuesPtr& column : columns) {
    const bool is_text = column->form() == ColumnValues::Form::kTexts;
    fixed += is_text ? sizeof(absl::string_view) : sizeof(int64_t);
    if (is_text || column->form() == ColumnValues::Form::kDatums) varying.push_back(column.get());
  }
  const size_t most = std::min(rows.size(), 1 + (bytes / std::max<size_t>(fixed, 1)));
  if (varying.empty()) return most;
  size_t count = 0;
  for (size_t total = 0; count < most && total <= bytes; ++count) {
    total += fixed;
    for (const ColumnValues* const column : varying) {
      if (column->form() == ColumnValues::Form::kTexts) {
        total += column->texts()[rows[count]].size();
      } else {
        const Datum& value = column->datums()[rows[count]];
        total += budget != nullptr && budget->Pin(value) ? sizeof(Datum) : value.bytes();
      }
    }
  }
  return count;
}

absl::StatusOr<size_t> KeptColumns::Add(ColumnSpan columns, RowNumbers rows) {
  const size_t step_bytes = std::clamp<size_t>(budget()->limits().work_mem / 8, 512, 128 << 10);
  size_t added = 0;
  while (added < rows.size() && !full_) {
    const size_t count = RowsThatFit(columns, rows.subspan(added), step_bytes, budget());
    RETURN_IF_ERROR(AddAll(columns, rows.subspan(added, count)));
    added += count;
  }
  return added;
}

absl::Status KeptColumns::AddAll(ColumnSpan columns, RowNumbers rows) {
  if (rows.empty()) return absl::OkStatus();
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  columns_.resize(columns.size());
  size_ += rows.size();
  size_t bytes = size_ * row_bytes_;
  for (size_t slot = 0; slot < columns.size(); ++slot) {
    const ColumnValues& column = *columns[slot];
    columns_[slot].AddRows(column, rows);
    bytes += columns_[slot].bytes();
    if (column.form() != ColumnValues::Form::kDatums) continue;
    for (const uint32_t row : rows) {
      const Datum& value = column.datums()[row];
      if (budget()->Pin(value)) pinned_bytes_ += value.bytes() - sizeof(Datum);
    }
  }
  bytes -= std::min(bytes, pinned_bytes_);
  absl::Status taken = memory_.Take(bytes - std::min(bytes, memory_.held()));
  // An array that doubles can exhaust the node's memory at once. A spill then frees it.
  if (!taken.ok() && (budget()->limits().workspace == nullptr || size_ == 1)) return taken;
  constexpr size_t kRowsMax = size_t{1} << 30;  // Rows have numbers of 32 bits.
  full_ = !taken.ok() || size_ >= kRowsMax ||
          (bytes > bytes_min_ && budget()->ShouldSpill(bytes / work_mems_));
  return absl::OkStatus();
}

ColumnBatch KeptColumns::Finish() {
  std::vector<ColumnValuesPtr> columns;
  columns.reserve(columns_.size());
  for (ColumnBuilder& column : columns_) columns.push_back(ShareColumn(column.Finish()));
  return ColumnBatch::Of(std::move(columns), size_);
}

void KeptColumns::Clear() {
  columns_.clear();
  size_ = pinned_bytes_ = 0;
  full_ = false;
  memory_.GiveAll();
}

}  // namespace sql
