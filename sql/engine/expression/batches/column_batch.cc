#include "sql/engine/expression/batches/column_batch.h"

#include <utility>

#include "sql/engine/expression/batches/column_builder.h"

namespace sql {

ColumnBatch ColumnBatch::Of(std::vector<ColumnValuesPtr> columns, size_t size) {
  return {.columns = std::move(columns), .size = size, .selected = EveryRow(size)};
}

ColumnBatch ColumnBatch::OfRows(absl::Span<const Row> rows, size_t width) {
  ColumnBatch batch = Of(std::vector<ColumnValuesPtr>(width), rows.size());
  ColumnBuilder builder(rows.size());
  for (size_t slot = 0; slot < width; ++slot) {
    for (const Row& row : rows) builder.Add(row[slot]);
    batch.columns[slot] = ShareColumn(builder.Finish());
  }
  return batch;
}

std::vector<Row> ColumnBatch::ToRows() const {
  std::vector<Row> rows(selected.size());
  for (size_t i = 0; i < rows.size(); ++i) {
    rows[i].reserve(columns.size());
    for (const ColumnValuesPtr& column : columns)
      rows[i].push_back(column != nullptr ? column->At(selected[i]) : Datum());
  }
  return rows;
}

ColumnBatch ColumnBatch::Compacted() const {
  return selected.size() == size ? *this : Of(GatherColumns(columns, selected), selected.size());
}

size_t ColumnBatch::bytes() const {
  size_t total = sizeof(*this) + (columns.capacity() * sizeof(ColumnValuesPtr)) +
                 (selected.capacity() * sizeof(uint32_t));
  for (const ColumnValuesPtr& column : columns) total += column != nullptr ? column->bytes() : 0;
  return total;
}

std::vector<ColumnValuesPtr> GatherColumns(ColumnSpan columns, RowNumbers rows) {
  std::vector<ColumnValuesPtr> gathered;
  gathered.reserve(columns.size());
  for (const ColumnValuesPtr& column : columns)
    gathered.push_back(column != nullptr ? ShareColumn(column->Gather(rows)) : nullptr);
  return gathered;
}

RowFlags NullsInAny(ColumnSpan columns) {
  RowFlags nulls;
  for (const ColumnValuesPtr& column : columns) {
    if (!column->has_nulls()) continue;
    nulls.resize(column->size());
    simd::Unite(column->nulls(), absl::MakeSpan(nulls));
  }
  return nulls;
}

}  // namespace sql
