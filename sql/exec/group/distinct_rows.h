// DistinctRows: finds the first row of each key, in the order of the input.
//
// While the keys fit in memory, Add() decides at once. After that it defers the rows of unknown
// keys: they are numbered and partitioned. Finish() removes the duplicates of each partition and
// merges the rest by their numbers.
#ifndef SQL_EXEC_GROUP_DISTINCT_ROWS_H_
#define SQL_EXEC_GROUP_DISTINCT_ROWS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/exec/key_table.h"
#include "sql/exec/spill/partitions.h"
#include "sql/exec/spill/row_sorter.h"

namespace sql {

class DistinctRows {
 public:
  DistinctRows(std::vector<Type> key_types, const ExecutionContext* context, int level = 0)
      : context_(*context), level_(level), seen_(std::move(key_types), context) {}

  // See KeyTable::Expect().
  void Expect(size_t rows) { seen_.Expect(rows); }
  // Returns true if `row` is the first with its key, and false if it is a duplicate or was
  // deferred. May move from `key`.
  absl::StatusOr<bool> Add(Row* key, const Row& row);

  // Call it once, after the last Add(). Take() then returns the deferred rows that are not
  // duplicates.
  absl::Status Finish();
  size_t remaining() const { return firsts_ == nullptr ? 0 : firsts_->remaining(); }
  absl::StatusOr<Row> Take();
  // Forgets all rows, so that another input can begin.
  void Rewind();

 private:
  absl::Status AddFirstsOf(RowStore* part);

  const ExecutionContext& context_;
  const int level_;
  KeyTable seen_;
  std::unique_ptr<Partitions> deferred_;  // Each entry holds a key, a row and the row's number.
  size_t width_ = 0;
  int64_t next_number_ = 0;
  std::unique_ptr<RowSorter> firsts_;
};

}  // namespace sql

#endif  // SQL_EXEC_GROUP_DISTINCT_ROWS_H_
