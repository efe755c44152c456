// Joins that search the right table once for each left row, where the batched lookups of one index
// cannot serve: through an inverted index, or through one index for each branch of an OR.
#ifndef SQL_ENGINE_PLAN_OPTIMIZE_SEARCH_JOINS_H_
#define SQL_ENGINE_PLAN_OPTIMIZE_SEARCH_JOINS_H_

#include "sql/engine/plan/conditions/conditions.h"
#include "sql/engine/plan/optimize/join_way.h"
#include "sql/engine/plan/optimize/physical_planner.h"

namespace sql {

// Changes `way` to such searches if they are cheaper. The right side must be a stored table.
void ConsiderSearches(JoinKind kind, double left_rows, const JoinSide& right,
                      const Conditions& conditions, const AttributeSet& wanted, JoinWay* way);

// `rows` is the estimate for the result.
Step JoinBySearches(JoinKind kind, Step left, const JoinSide& right, Conditions conditions,
                    const AttributeSet& wanted, double rows, PhysicalPlanner* planner);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_OPTIMIZE_SEARCH_JOINS_H_
