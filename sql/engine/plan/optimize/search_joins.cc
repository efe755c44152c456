#include "sql/engine/plan/optimize/search_joins.h"

#include <algorithm>
#include <utility>

#include "sql/engine/plan/estimates/estimates.h"
#include "sql/engine/plan/rewrites.h"

namespace sql {

// Precondition: the join needs no right row without a partner, and no null key.
void ConsiderSearches(JoinKind kind, double left_rows, const JoinSide& right,
                      const Conditions& conditions, const AttributeSet& wanted, JoinWay* way) {
  const TableColumns& table = right.scan->table;
  const auto has_branches = [&table](const ExpressionPtr& condition) {
    return !BranchesOf(table, condition).empty();
  };
  if (!table.estimator->Allows(PlanRewrite::kSearchJoins) ||
      (std::ranges::none_of(table.table->indexes, &Index::inverted) &&
       std::ranges::none_of(conditions, has_branches))) {
    return;
  }
  AccessRequest request{
      .table = table, .conditions = right.conditions, .wanted = wanted, .may_unite = true};
  MoveBehind(&request.conditions, conditions);
  const AccessPath path = ChooseAccess(request);
  AttributeSet others = AttributesOf(conditions);
  others.Remove(right.relation->attributes);
  const bool searches =
      !path.branches.empty()
          ? path.united >= right.conditions.size()
          : path.index->inverted && AttributesOf(path.spans.front().prefix).HasAnyOf(others);
  if (!searches) return;
  const bool keeps_unmatched = kind == JoinKind::kLeft || kind == JoinKind::kAnti;
  way->rows = std::max(keeps_unmatched ? left_rows : 1, std::min(way->rows, left_rows * path.rows));
  const double cost = left_rows * (kRoundTripCost + path.cost);
  if (cost >= way->cost) return;
  way->searches = true;
  way->cost = cost;
  way->many_to_many = false;
}

Step JoinBySearches(JoinKind kind, Step left, const JoinSide& right, Conditions conditions,
                    const AttributeSet& wanted, double rows, PhysicalPlanner* planner) {
  logical::Join found{.inputs = {logical::Make(logical::Scan(*right.scan))},
                      .conditions = right.conditions};
  MoveBehind(&found.conditions, std::move(conditions));
  Step step =
      planner->LateralJoin(kind, std::move(left), *logical::Make(std::move(found)), {}, wanted);
  step.plan->rows = rows;
  return step;
}

}  // namespace sql
