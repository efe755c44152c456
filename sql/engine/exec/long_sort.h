// The part of an ORDER BY that takes over when its input turns out to be long. It sorts by column.
#ifndef SQL_ENGINE_EXEC_LONG_SORT_H_
#define SQL_ENGINE_EXEC_LONG_SORT_H_

#include <cstddef>

#include "sql/engine/exec/spill/row_sorter.h"
#include "sql/engine/exec/step.h"

namespace sql {

// Returns the first `limit` of the rows in `earlier` and the rest of `input`, in order. The rows of
// `earlier` have their keys (row_order.h), and it is not finished. All arguments must outlive the
// cursor.
CursorPtr OpenLongSort(const SortPlan& plan, size_t limit, RowSorter* earlier, Cursor* input,
                       const ExecutionContext* context);

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_LONG_SORT_H_
