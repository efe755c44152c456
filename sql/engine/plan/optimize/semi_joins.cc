#include "sql/engine/plan/optimize/semi_joins.h"

#include <algorithm>
#include <utility>
#include <variant>
#include <vector>

#include "sql/engine/plan/conditions/conditions.h"
#include "sql/engine/plan/conditions/term_order.h"
#include "sql/engine/plan/optimize/access_path.h"
#include "sql/engine/plan/optimize/join_keys.h"
#include "sql/engine/plan/rewrites.h"
#include "sql/engine/plan/trees/logical_parts.h"

namespace sql {
namespace {

using logical::RelationPtr;

// If the condition equates a value of the right row with one that does not read that row, returns
// the former. Otherwise returns null.
ExpressionPtr RightKeyOf(const ExpressionPtr& condition, const logical::PairJoin& join) {
  if (!IsEquality(condition) || IsVolatile(condition)) return nullptr;
  const std::vector<ExpressionPtr>& sides = As<Call>(condition)->arguments;
  for (const size_t side : {0, 1}) {
    const AttributeSet read = AttributesOf(*sides[side]);
    if (read.HasAnyOf(join.right->attributes) && !read.HasAnyOf(join.left->attributes) &&
        !AttributesOf(*sides[1 - side]).HasAnyOf(join.right->attributes))
      return sides[side];
  }
  return nullptr;
}

// Whether it costs far less to look up the left rows than to read them. A filter that no index
// serves may leave few rows of a table, and still read all of it.
bool PaysToLookUpLeft(const logical::PairJoin& join, Estimator* estimator) {
  constexpr double kGainMin = 10;
  const double lookups = estimator->RowsOf(*join.right);
  if (kGainMin * lookups <= estimator->RowsOf(*join.left)) return true;
  const auto* const left = logical::As<logical::Join>(join.left);
  if (left == nullptr || left->inputs.size() != 1) return false;
  const auto* const scan = logical::As<logical::Scan>(left->inputs.front());
  if (scan == nullptr || scan->table.table->indexes.empty()) return false;
  AccessRequest request{.table = scan->table, .conditions = left->conditions};
  const double read = ChooseAccess(request).cost;
  MoveBehind(&request.conditions, join.conditions);
  request.for_lookup_join = true;
  return kGainMin * lookups * ChooseAccess(request).cost <= read;
}

// Turns a semi join with a much smaller right side into an inner join with the distinct right keys.
// The left rows can then be looked up instead of scanned.
//
// Precondition: each condition has a RightKeyOf(). Right rows with equal keys then match the same
// left rows, and a left row matches one value of the keys at most.
RelationPtr DriveByRight(logical::PairJoin join, Estimator* estimator) {
  std::vector<ExpressionPtr> keys;
  keys.reserve(join.conditions.size());
  for (const ExpressionPtr& condition : join.conditions)
    keys.push_back(RightKeyOf(condition, join));
  if (!estimator->Allows(PlanRewrite::kDriveByRight) || keys.empty() ||
      std::ranges::count(keys, nullptr) > 0 || !PaysToLookUpLeft(join, estimator))
    return logical::Make(std::move(join));
  RelationPtr few =
      logical::Make(logical::Distinct{.input = std::move(join.right), .keys = std::move(keys)});
  return Filter(Combine(std::move(join.left), std::move(few)), std::move(join.conditions));
}

// Whether the left side is one relation with a correlated subquery that may run after the join.
//
// Precondition: the join does not read the subquery's result, and no condition is volatile. The
// test of that result may be a guard, so all that would overtake it is harmless.
bool HasSubqueryToDelay(const logical::PairJoin& join) {
  const auto* const left = logical::As<logical::Join>(join.left);
  if (left == nullptr || left->inputs.size() != 2 ||
      logical::As<logical::Subquery>(left->inputs[0]) != nullptr ||
      logical::As<logical::Subquery>(left->inputs[1]) == nullptr)
    return false;
  AttributeSet needed = AttributesOf(join.conditions);
  needed.AddAll(OuterAttributesOf(*join.right));
  return OuterAttributesOf(*left->inputs[1]).HasAnyOf(left->inputs[0]->attributes) &&
         !needed.HasAnyOf(left->inputs[1]->attributes) &&
         std::ranges::none_of(left->conditions, IsVolatile) &&
         std::ranges::all_of(join.conditions, IsHarmless);
}

// Moves that subquery above the join, so that it runs only for the rows that remain.
RelationPtr DelaySubquery(logical::PairJoin join, Estimator* estimator) {
  logical::Join left = std::get<logical::Join>(std::move(join.left->node));
  RelationPtr subquery = std::move(left.inputs[1]);
  Conditions above = TakeIf(&left.conditions, [&](const ExpressionPtr& condition) {
    return HasSubquery(condition) || AttributesOf(*condition).HasAnyOf(subquery->attributes);
  });
  join.left = Filter(std::move(left.inputs[0]), std::move(left.conditions));
  return Filter(Combine(DriveByRight(std::move(join), estimator), std::move(subquery)),
                std::move(above));
}

// Returns the step below a filter, or else the relation itself.
const RelationPtr& BelowFilter(const RelationPtr& relation) {
  const auto* const filter = logical::As<logical::Join>(relation);
  return filter != nullptr && filter->inputs.size() == 1 ? filter->inputs[0] : relation;
}

// Whether the left side is an outer join, perhaps with a filter, that may run after this join.
//
// Precondition: this join reads no column of the nullable side, and nothing that would see other
// rows is volatile. The filter may be a guard, so conditions that overtake one are harmless.
bool HasOuterJoinToDelay(const logical::PairJoin& join) {
  const auto* const outer = logical::As<logical::PairJoin>(BelowFilter(join.left));
  if (outer == nullptr || (outer->kind != JoinKind::kLeft && outer->kind != JoinKind::kRight))
    return false;
  if (const auto* const filter = logical::As<logical::Join>(join.left);
      filter != nullptr && (std::ranges::any_of(filter->conditions, IsVolatile) ||
                            !std::ranges::all_of(join.conditions, IsHarmless)))
    return false;
  const RelationPtr& nullable = outer->kind == JoinKind::kLeft ? outer->right : outer->left;
  AttributeSet read = AttributesOf(join.conditions);
  read.AddAll(OuterAttributesOf(*join.right));
  return !read.HasAnyOf(nullable->attributes) &&
         std::ranges::none_of(join.conditions, IsVolatile) &&
         std::ranges::none_of(outer->conditions, IsVolatile) && !logical::HasVolatileStep(nullable);
}

// Moves the join into the side of that outer join which keeps all its rows.
RelationPtr DelayOuterJoin(logical::PairJoin join, Estimator* estimator) {
  Conditions above;
  if (const auto* const filter = logical::As<logical::Join>(join.left)) above = filter->conditions;
  logical::PairJoin outer = std::get<logical::PairJoin>(BelowFilter(join.left)->node);
  RelationPtr& preserved = outer.kind == JoinKind::kLeft ? outer.left : outer.right;
  join.left = preserved;
  preserved = SimplifySemiJoin(std::move(join), estimator);
  return Filter(logical::Make(std::move(outer)), std::move(above));
}

}  // namespace

RelationPtr SimplifySemiJoin(logical::PairJoin join, Estimator* estimator) {
  if (estimator->Allows(PlanRewrite::kSemiJoinFirst) && HasOuterJoinToDelay(join))
    return DelayOuterJoin(std::move(join), estimator);
  if (estimator->Allows(PlanRewrite::kDelaySubquery) && HasSubqueryToDelay(join))
    return DelaySubquery(std::move(join), estimator);
  return DriveByRight(std::move(join), estimator);
}

}  // namespace sql
