// Lets window functions stop early: under a LIMIT, and for a condition such as `rank() <= n`.
#ifndef SQL_ENGINE_PLAN_OPTIMIZE_WINDOW_LIMITS_H_
#define SQL_ENGINE_PLAN_OPTIMIZE_WINDOW_LIMITS_H_

#include <optional>
#include <vector>

#include "sql/engine/plan/conditions/conditions.h"
#include "sql/engine/plan/optimize/physical_planner.h"
#include "sql/engine/plan/trees/logical.h"

namespace sql {

// No row is wanted once the result of the call is above `last`.
struct RankLimit {
  const logical::Window::Call* call = nullptr;
  ExpressionPtr last;
};
std::optional<RankLimit> FindRankLimit(const logical::Window& window, const Conditions& conditions);

struct WindowInput {
  logical::RelationPtr rows;
  // Set if `rows` are sorted for all calls, so that the step may read only as many as it needs.
  std::optional<Ordering> ordering = {};
};

// Returns the input from which the calls best compute the first rows that are wanted. `limit` may
// be null.
WindowInput InputForFirstRows(const std::vector<WindowCallPlan>& calls,
                              const logical::RelationPtr& input, const Wanted& wanted,
                              const RankLimit* limit);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_OPTIMIZE_WINDOW_LIMITS_H_
