// ColumnSorter: a stable external sort of batches. Add all rows, call Finish(), then take them.
//
// Whenever the rows in memory exceed work_mem, they are sorted and written out as a run. The merge
// of the runs works by batch too. It takes from each run the rows up to a common bound, and sorts
// those in memory.
#ifndef SQL_ENGINE_EXEC_SPILL_COLUMN_SORTER_H_
#define SQL_ENGINE_EXEC_SPILL_COLUMN_SORTER_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/spill/block_file.h"
#include "sql/engine/exec/spill/column_store.h"
#include "sql/engine/exec/spill/kept_columns.h"
#include "sql/engine/exec/spill/sort_columns.h"
#include "sql/engine/exec/spill/sorted_runs.h"

namespace sql {

class ColumnSorter {
 public:
  // It keeps only the first `limit` rows of the result, which must be at least 1.
  ColumnSorter(const std::vector<SortColumn>& columns, MemoryBudget* budget,
               size_t limit = SIZE_MAX)
      : order_(columns), limit_(limit), kept_(budget, ColumnOrder::kRowBytes, 1, kRunBytesMin) {}

  runtime::Task<absl::Status> Add(ColumnBatch batch);
  runtime::Task<absl::Status> Finish();
  // The number of rows that Take() has yet to return.
  size_t remaining() const { return remaining_; }
  // Returns the first `width` columns of the next rows, or no rows at the end.
  runtime::Task<absl::StatusOr<ColumnBatch>> Take(size_t width);

 private:
  // Each run takes at least a block of the file, so a smaller one saves nothing.
  static constexpr size_t kRunBytesMin = 3 * BlockFile::kBlockBytes;

  // A run that is being merged.
  struct Source {
    std::unique_ptr<ColumnStore> run;
    ColumnStore::Reader reader{run.get()};
    ColumnBatch head = {};
    size_t next = 0;  // In `head`.
  };

  // Moves the rows of `kept_` to `sorted_`.
  runtime::Task<absl::Status> SortKept();
  // Frees memory: drops the rows beyond the limit, or writes a run.
  runtime::Task<absl::Status> MakeRoom();
  absl::Status WriteSorted(ColumnStore* run);
  runtime::Task<absl::Status> MergeGroup(SortedRuns<ColumnStore>::Group group);
  void BeginMerge(SortedRuns<ColumnStore>::Group runs);
  // Puts the next rows of the merge into `sorted_`.
  runtime::Task<absl::Status> MergeMore();
  // Moves rows that precede all others from the sources to `kept_`. That empties at least one head.
  absl::Status KeepUpToBound();

  const ColumnOrder order_;
  const size_t limit_;
  KeptColumns kept_;
  ColumnBatch sorted_;  // Its memory counts in `kept_`.
  std::vector<uint32_t> sorted_rows_;
  size_t next_ = 0;  // In `sorted_rows_`.
  SortedRuns<ColumnStore> runs_;
  std::vector<Source> sources_;
  size_t remaining_ = 0;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SPILL_COLUMN_SORTER_H_
