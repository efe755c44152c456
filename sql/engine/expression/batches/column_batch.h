// ColumnBatch: rows that are held by column, with a selection of those that still count.
//
// A filter narrows the selection and moves no values. A copy of a batch shares its columns.
#ifndef SQL_ENGINE_EXPRESSION_BATCHES_COLUMN_BATCH_H_
#define SQL_ENGINE_EXPRESSION_BATCHES_COLUMN_BATCH_H_

#include <cstddef>
#include <vector>

#include "absl/types/span.h"
#include "sql/engine/expression/batches/column_values.h"
#include "sql/engine/expression/batches/selection.h"
#include "sql/engine/types/datum.h"

namespace sql {

// The number of rows at which to end a batch, so that a few columns fit in the processor's cache.
// A batch works at any size.
inline constexpr size_t kColumnBatchRows = 2048;

using ColumnSpan = absl::Span<const ColumnValuesPtr>;

struct ColumnBatch {
  // These select all rows.
  static ColumnBatch Of(std::vector<ColumnValuesPtr> columns, size_t size);
  static ColumnBatch OfRows(absl::Span<const Row> rows, size_t width);

  // Returns the selected rows. An absent column is null in them.
  std::vector<Row> ToRows() const;
  // Returns a batch that has only the selected rows.
  ColumnBatch Compacted() const;
  // See ColumnValues::bytes().
  size_t bytes() const;

  // There is one for each slot of a row. A column that nothing reads may be absent: a null pointer.
  std::vector<ColumnValuesPtr> columns = {};
  size_t size = 0;  // The number of rows in each column.
  Selection selected = {};
};

// Gathers `rows` from each column that is not absent.
std::vector<ColumnValuesPtr> GatherColumns(ColumnSpan columns, RowNumbers rows);
// Flags the rows in which any of the columns is null. The result is empty if there is none.
RowFlags NullsInAny(ColumnSpan columns);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_BATCHES_COLUMN_BATCH_H_
