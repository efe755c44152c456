// Plans ORDER BY a distance with a LIMIT through an index (NearestSearch in plan.h).
//
// The sort stays, and asks its input for a rough order. So the joins and the choice of an index
// treat the search like any other order, and the result is sorted whichever plan wins.
#ifndef SQL_ENGINE_PLAN_OPTIMIZE_NEAREST_PLANNER_H_
#define SQL_ENGINE_PLAN_OPTIMIZE_NEAREST_PLANNER_H_

#include <optional>

#include "sql/engine/plan/optimize/access_path.h"

namespace sql {

// Returns the path through the index, if that serves the search in the order of the request.
// `share` is that of the rows which satisfy the conditions.
std::optional<AccessPath> NearestPathOf(const AccessRequest& request, const Index& index,
                                        double share);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_OPTIMIZE_NEAREST_PLANNER_H_
