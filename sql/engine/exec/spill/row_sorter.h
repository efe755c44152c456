// RowSorter: a stable external merge sort. Add all rows, call Finish(), then take them in order.
//
// Whenever the rows in memory exceed work_mem, they are sorted and written out as a run. The runs
// are merged at the end, in several passes if there are many.
#ifndef SQL_ENGINE_EXEC_SPILL_ROW_SORTER_H_
#define SQL_ENGINE_EXEC_SPILL_ROW_SORTER_H_

#include <cstddef>
#include <limits>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/engine/exec/spill/memory_budget.h"
#include "sql/engine/exec/spill/row_store.h"
#include "sql/engine/exec/spill/sort_rows.h"
#include "sql/engine/exec/spill/sorted_runs.h"

namespace sql {

class RowSorter {
 public:
  RowSorter(std::vector<SortColumn> columns, MemoryBudget* budget);
  ~RowSorter();

  const std::vector<SortColumn>& columns() const { return columns_; }
  // Keeps only the first `rows` rows of the result, which must be at least 1. Call it before Add().
  void set_limit(size_t rows) { limit_ = rows; }
  // Makes room for the first rows.
  void Expect(size_t rows) {
    if (rows_.empty() && rows <= limit_) rows_.reserve(rows);
  }
  absl::Status Add(Row row);

  // A caller whose rows form sorted runs already uses these instead of Add().
  absl::Status AddToRun(Row row);
  absl::Status EndRun();

  absl::Status Finish();
  // The number of rows that Take() has yet to return.
  size_t remaining() const { return remaining_; }
  absl::StatusOr<Row> Take();
  // Takes the next batch, and cuts its rows to `width` columns.
  absl::StatusOr<std::vector<Row>> TakeBatch(size_t width);
  // Drops all rows and the limit, so that another sort can begin.
  void Rewind();

 private:
  struct Source;

  absl::Status SortAndTrim();
  absl::Status WriteRun();
  absl::Status MergeGroup(std::vector<RowStorePtr> group);

  const std::vector<SortColumn> columns_;
  MemoryShare memory_;
  size_t limit_ = std::numeric_limits<size_t>::max();
  std::vector<Row> rows_;
  size_t sorted_ = 0;  // The length of the sorted prefix of `rows_`.
  RowStorePtr open_run_;
  SortedRuns<RowStore> runs_;
  size_t widest_row_ = 1;  // In bytes.
  std::unique_ptr<RunMerge<Source>> merge_;
  size_t remaining_ = 0;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SPILL_ROW_SORTER_H_
