// UntouchedColumns: the columns that an UPDATE or a DELETE neither reads nor assigns.
//
// The scan leaves them null. For an UPDATE it also appends the row's stored value, from which the
// writer copies their bytes. A row without that value is complete.
//
// There are none if a trigger, a policy or a partition's bound may see the row, or if another step
// lies between the scan and the write.
#ifndef SQL_ENGINE_EXEC_WRITE_UNTOUCHED_COLUMNS_H_
#define SQL_ENGINE_EXEC_WRITE_UNTOUCHED_COLUMNS_H_

#include <cstddef>
#include <vector>

#include "sql/engine/exec/write/table_writer.h"
#include "sql/engine/plan/trees/plan.h"

namespace sql {

// These return positions in the table. `writer` is that of the plan.
std::vector<size_t> UntouchedColumns(const UpdatePlan& plan, const TableWriter& writer);
std::vector<size_t> UntouchedColumns(const DeletePlan& plan, const TableWriter& writer);

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_WRITE_UNTOUCHED_COLUMNS_H_
