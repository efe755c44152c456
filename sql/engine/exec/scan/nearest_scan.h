// The two ends of a NearestSearch (sql/engine/plan/trees/plan.h): the scan of a vector index, and
// the input of the sort above it.
//
// The scan reads the leaves nearest to the target, and fetches rows by the lower bounds
// of their distances. It ends early only when the sort has enough rows, and no entry that it has
// read can beat them. So the steps between the two may drop any number of rows.
#ifndef SQL_ENGINE_EXEC_SCAN_NEAREST_SCAN_H_
#define SQL_ENGINE_EXEC_SCAN_NEAREST_SCAN_H_

#include "sql/engine/exec/step.h"

namespace sql {

CursorPtr OpenNearestScan(const ScanPlan& node, ExecutionContext* context);
// Passes on the rows of the sort's input, and sets the variables of its search.
CursorPtr OpenNearestInput(const SortPlan& node, ExecutionContext* context);

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SCAN_NEAREST_SCAN_H_
