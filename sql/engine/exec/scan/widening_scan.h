// The scan of a NearestSearch (sql/engine/plan/trees/plan.h) through an index that can only find
// the rows within a given distance: one of shapes, cubes or trigrams. The search is exact.
//
// Each round searches a larger radius, and returns the rows between that and the last one. The scan
// ends once the sort above has enough rows within the radius. If the rounds read too much, a last
// one scans the whole table, and returns all other rows, also those without a distance.
#ifndef SQL_ENGINE_EXEC_SCAN_WIDENING_SCAN_H_
#define SQL_ENGINE_EXEC_SCAN_WIDENING_SCAN_H_

#include "sql/engine/exec/step.h"

namespace sql {

CursorPtr OpenWideningScan(const ScanPlan& node, ExecutionContext* context);

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SCAN_WIDENING_SCAN_H_
