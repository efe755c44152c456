// Lets window functions stop early: for `row_number() <= n` and `rank() <= n`, and under a LIMIT.
#ifndef SQL_PLAN_OPTIMIZE_WINDOW_LIMITS_H_
#define SQL_PLAN_OPTIMIZE_WINDOW_LIMITS_H_

#include <vector>

#include "sql/plan/conditions.h"
#include "sql/plan/logical.h"
#include "sql/plan/optimize/physical_planner.h"

namespace sql {

// If the conditions bound a row's number or rank, returns that bound, and else null. It may serve
// as Wanted::first of the window, without an order.
ExpressionPtr LastWantedRank(const logical::Window& window, const Conditions& conditions);

struct WindowInput {
  logical::RelationPtr rows;
  // The rows after the wanted ones serve only the calls that look ahead. Their own results are
  // wrong, so the plan must drop them.
  bool has_rows_ahead = false;
};

// Returns those rows of `input` that the calls need for the rows `wanted.first`. If a call is
// rank(), they include all rows that tie with the last one.
WindowInput LeadingRowsFor(const std::vector<WindowCallPlan>& calls,
                           const logical::RelationPtr& input, const Wanted& wanted);

}  // namespace sql

#endif  // SQL_PLAN_OPTIMIZE_WINDOW_LIMITS_H_
