// KeptColumns: rows that a hash join or a sort keeps in memory, by column, within its budget.
#ifndef SQL_ENGINE_EXEC_SPILL_KEPT_COLUMNS_H_
#define SQL_ENGINE_EXEC_SPILL_KEPT_COLUMNS_H_

#include <cstddef>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/engine/exec/spill/memory_budget.h"
#include "sql/engine/expression/batches/column_batch.h"
#include "sql/engine/expression/batches/column_builder.h"

namespace sql {

// Returns how many of the first `rows` fit into `bytes`. The first row always counts as fitting.
// Values that `budget` pins take no room, unless it is null.
size_t RowsThatFit(ColumnSpan columns, RowNumbers rows, size_t bytes, MemoryBudget* budget);

class KeptColumns {
 public:
  // Each row also reserves `row_bytes` for the owner's own arrays. The rows may fill `work_mems`
  // times work_mem, and in any case `bytes_min`.
  KeptColumns(MemoryBudget* budget, size_t row_bytes, size_t work_mems, size_t bytes_min = 0)
      : memory_(budget), row_bytes_(row_bytes), work_mems_(work_mems), bytes_min_(bytes_min) {}

  // Copies the first of `rows` until it is full, and returns their number.
  absl::StatusOr<size_t> Add(ColumnSpan columns, RowNumbers rows);
  // Copies all of `rows`, also if it is full.
  absl::Status AddAll(ColumnSpan columns, RowNumbers rows);
  // Whether the owner must spill before it adds more. It is never full without rows.
  bool full() const { return full_; }
  size_t size() const { return size_; }
  size_t bytes() const { return memory_.held(); }
  MemoryBudget* budget() const { return memory_.budget(); }

  // Moves the rows out. Without rows, there are no columns. Their memory counts until Clear().
  ColumnBatch Finish();
  void Clear();

 private:
  MemoryShare memory_;
  const size_t row_bytes_;
  const size_t work_mems_;
  const size_t bytes_min_;
  std::vector<ColumnBuilder> columns_;
  size_t size_ = 0;
  size_t pinned_bytes_ = 0;  // The builders count these, and so does the budget.
  bool full_ = false;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SPILL_KEPT_COLUMNS_H_
