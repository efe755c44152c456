// DistinctRows: finds the first row of each key, in the order of the input.
//
// While the keys fit in memory, it decides at once. After that it numbers and defers the rows of
// unknown keys. Later passes remove their duplicates, and the rest are merged by their numbers.
//
// Rules: call it within Guarded().
#ifndef SQL_ENGINE_EXEC_GROUP_DISTINCT_ROWS_H_
#define SQL_ENGINE_EXEC_GROUP_DISTINCT_ROWS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/engine/exec/group/spilling_keys.h"
#include "sql/engine/exec/spill/row_sorter.h"

namespace sql {

class DistinctRows {
 public:
  // A row has `width` columns, and `key_slots` are among them.
  DistinctRows(const std::vector<Type>& key_types, std::vector<size_t> key_slots, size_t width,
               MemoryBudget* budget)
      : width_(width), budget_(*budget), seen_(key_types, std::move(key_slots), budget) {}

  // Allows Take() to return its rows in any order. Call it before the first row.
  void IgnoreOrder() { run_.keeps_order = false; }
  // Returns true if `row` is the first with its key, and false if it is a duplicate or was
  // deferred. The row may lack parts of the key at its end.
  absl::StatusOr<bool> Add(const Row& key, const Row& row);
  // Adds the selected rows, and keeps those for which Add() would return true.
  absl::Status KeepFirsts(ColumnBatch* batch);

  // Call it once, after the last row. Returns whether any row was deferred.
  absl::StatusOr<bool> Finish();
  // Returns the next deferred rows that are not duplicates, or none at their end.
  absl::StatusOr<ColumnBatch> Take();
  // Forgets all rows and IgnoreOrder(), so that another input can begin.
  void Rewind();

 private:
  // Returns the next first rows of the current pass. If there are none, it ends the pass.
  absl::StatusOr<ColumnBatch> NextOfPass();
  // Runs all further passes, each of which gives `run_.firsts` a run.
  absl::Status SortFirsts();

  const size_t width_;
  MemoryBudget& budget_;

  // Rewind() empties this, and keeps its memory for the next run.
  SpillingKeys seen_;

  struct RunState {
    bool keeps_order = true;  // Each deferred row then ends with its number.
    int64_t next_number = 0;
    std::unique_ptr<RowSorter> firsts;
  } run_;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_GROUP_DISTINCT_ROWS_H_
