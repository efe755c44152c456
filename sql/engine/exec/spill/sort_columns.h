// ColumnOrder: compares rows that are held by column, and sorts them in memory.
//
// The sort turns the first key of each row into a *prefix*: a number of 64 bits with the same
// order. It divides the rows by the leading bits of their prefixes, again and again. Rows with
// equal prefixes go on with the next bytes of a string, or with the next key. A key that has no
// prefix, such as a string with a collation, is sorted by comparisons.
#ifndef SQL_ENGINE_EXEC_SPILL_SORT_COLUMNS_H_
#define SQL_ENGINE_EXEC_SPILL_SORT_COLUMNS_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/spill/sort_rows.h"
#include "sql/engine/expression/batches/batch_order.h"
#include "sql/engine/expression/batches/column_batch.h"

namespace sql {

class ColumnOrder {
 public:
  // The memory that Sort() needs for each row.
  static constexpr size_t kRowBytes = 36;

  explicit ColumnOrder(const std::vector<SortColumn>& columns);

  // Compares by the keys from `first_key` on. The result is negative, zero or positive.
  int Compare(ColumnSpan a, size_t a_row, ColumnSpan b, size_t b_row, size_t first_key = 0) const;

  // Returns the numbers of the first `limit` rows in order. Equal rows keep their order. All rows
  // of the batch are selected, and it outlives the call.
  runtime::Task<absl::StatusOr<std::vector<uint32_t>>> Sort(const ColumnBatch* rows, size_t limit,
                                                            size_t cores) const;

 private:
  class Sorting;
  struct Key {
    size_t slot = 0;
    BatchOrder values;
    SortOrder order;
  };

  std::vector<Key> keys_;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SPILL_SORT_COLUMNS_H_
