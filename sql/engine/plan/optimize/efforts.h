// Effort: the estimated rows and cost of a whole logical tree, for which no plan is built.
//
// The costs are those of estimates.h. Joins are ordered greedily, so the plan may be cheaper.
#ifndef SQL_ENGINE_PLAN_OPTIMIZE_EFFORTS_H_
#define SQL_ENGINE_PLAN_OPTIMIZE_EFFORTS_H_

#include <cstdint>

#include "sql/engine/plan/conditions/conditions.h"
#include "sql/engine/plan/optimize/physical_planner.h"
#include "sql/engine/plan/trees/logical.h"

namespace sql {

struct Effort {
  double rows = 0;      // All rows, even if fewer are wanted.
  double cost = 0;      // The cost of the wanted rows.
  bool ordered = true;  // The rows come in the wanted order.
};

// How far the choice of a join looks into its subqueries. A subquery may be read whole or be looked
// up in. To follow both ways at each level of nested views would take exponential time.
enum class SearchDepth : uint8_t {
  kPlan,     // The join is being built. Both ways are estimated with kLookups.
  kLookups,  // One lookup is estimated with kLookups, and all else with kTables.
  kTables,   // Rows are looked up only in tables.
};

Effort EffortOf(PhysicalPlanner* planner, const logical::RelationPtr& relation,
                const Wanted& wanted, SearchDepth depth);
// Estimates the rows of a stored table that satisfy the conditions.
Effort EffortOfScan(const logical::Scan& scan, const Conditions& conditions, const Wanted& wanted);

// The cost of one run of a subquery, and of each of its scans, besides that of their rows.
inline constexpr double kRunCost = 40;

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_OPTIMIZE_EFFORTS_H_
