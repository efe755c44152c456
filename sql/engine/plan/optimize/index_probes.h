// Plans that read one table through several indexes, and append the results.
#ifndef SQL_ENGINE_PLAN_OPTIMIZE_INDEX_PROBES_H_
#define SQL_ENGINE_PLAN_OPTIMIZE_INDEX_PROBES_H_

#include <optional>

#include "sql/engine/plan/optimize/physical_planner.h"
#include "sql/engine/plan/trees/logical.h"

namespace sql {

// Reads each of the path's branches, and keeps each row once.
Step ScanUnion(const logical::Scan& scan, const AccessPath& path, AttributeSet wanted,
               PhysicalPlanner* planner);

// For calls of min() and max() on one table, reads only the first row of an index for each. The
// result is the input of the aggregation. Returns nullopt if one scan is cheaper, and for a single
// call on a column.
std::optional<Step> ProbeExtremes(const logical::Aggregation& node, PhysicalPlanner* planner);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_OPTIMIZE_INDEX_PROBES_H_
