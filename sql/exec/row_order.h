// RowOrder: compares and sorts rows by key expressions.
//
// A key that is not a plain column is computed once per row and appended to it during the sort.
#ifndef SQL_EXEC_ROW_ORDER_H_
#define SQL_EXEC_ROW_ORDER_H_

#include <cstddef>
#include <vector>

#include "absl/status/status.h"
#include "sql/exec/execute.h"
#include "sql/plan/plan.h"
#include "sql/types/datum.h"

namespace sql {

class RowOrder {
 public:
  // `width` is the number of columns per row. `keys` and `context` must outlive this object.
  RowOrder(const std::vector<SortKey>* keys, size_t width, const ExecutionContext* context);

  absl::Status AddKeys(Row* row) const;
  void DropKeys(Row* row) const { row->resize(width_); }

  // A three-way comparison of rows that AddKeys() has extended.
  int Compare(const Row& a, const Row& b) const { return CompareFirst(keys_.size(), a, b); }
  // Compares only the first `count` keys.
  int CompareFirst(size_t count, const Row& a, const Row& b) const;
  // Rows that are equal keep their order.
  void Sort(std::vector<Row>* rows) const;

 private:
  struct Key {
    size_t slot = 0;
    Type type;
    SortOrder order;
  };

  const size_t width_;
  const ExecutionContext& context_;
  std::vector<Key> keys_;
  std::vector<const Expression*> computed_;
};

}  // namespace sql

#endif  // SQL_EXEC_ROW_ORDER_H_
