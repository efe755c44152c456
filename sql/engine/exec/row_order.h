// RowOrder: turns the key expressions of a sort into columns to sort by.
//
// A key that is not a plain column is computed once per row and appended to it during the sort.
#ifndef SQL_ENGINE_EXEC_ROW_ORDER_H_
#define SQL_ENGINE_EXEC_ROW_ORDER_H_

#include <cstddef>
#include <vector>

#include "absl/status/status.h"
#include "sql/engine/exec/execute.h"
#include "sql/engine/exec/spill/sort_rows.h"
#include "sql/engine/plan/trees/plan.h"
#include "sql/engine/types/datum.h"

namespace sql {

class RowOrder {
 public:
  // `width` is the number of columns per row. `keys` and `context` must outlive this object.
  RowOrder(const std::vector<SortKey>* keys, size_t width, const ExecutionContext* context);

  absl::Status AddKeys(Row* row) const;
  // The positions of the keys in a row that AddKeys() has extended.
  const std::vector<SortColumn>& columns() const { return keys_; }

 private:
  const size_t width_;
  const ExecutionContext& context_;
  std::vector<SortColumn> keys_;
  std::vector<const Expression*> computed_;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_ROW_ORDER_H_
