// The part of JoinPlanner for joins whose sides cannot be exchanged, and for right sides that run
// once for each left row.
#include <algorithm>
#include <cmath>
#include <cstddef>
#include <utility>
#include <variant>
#include <vector>

#include "sql/engine/plan/optimize/join_keys.h"
#include "sql/engine/plan/optimize/join_planner.h"
#include "sql/engine/plan/optimize/joined_subquery.h"
#include "sql/engine/plan/optimize/unique_rows.h"
#include "sql/engine/plan/rewrites.h"
#include "sql/engine/plan/trees/logical_parts.h"

namespace sql {
namespace {

// Whether a left join can be left out.
//
// Precondition: nothing reads its right side, and each left row has at most one match. That side
// has no effects, and no locking clause applies to it. Its privileges are needed all the same,
// because the binder has recorded them. SERIALIZABLE needs no lock on rows that change no result.
bool IsUnusedLeftJoin(const Binding& binding, const logical::RelationPtr& inner,
                      const Conditions& conditions, const AttributeSet& wanted) {
  return !wanted.HasAnyOf(inner->attributes) &&
         binding.estimator().Allows(PlanRewrite::kDropJoins) &&
         std::ranges::none_of(conditions, IsVolatile) && !logical::HasVolatileStep(inner) &&
         !logical::HasLockingScan(inner) && HasOneRowAtMost(binding, *inner, conditions);
}

// Makes the rows of `step` start with `columns`. A column that it lacks is null.
Step StartWithOrNull(Step step, Layout columns, PhysicalPlanner* planner) {
  ProjectPlan project{.input = step.plan, .expressions = {}};
  for (const Attribute attribute : step.layout) {
    if (std::ranges::count(columns, attribute) == 0) columns.push_back(attribute);
  }
  if (columns == step.layout) return step;
  for (const Attribute attribute : columns) {
    const ExpressionPtr column = planner->binding().Ref(attribute);
    project.expressions.push_back(std::ranges::count(step.layout, attribute) > 0
                                      ? planner->Lower(column, step.layout)
                                      : MakeConstant(column->type, Datum()));
  }
  return planner->MakeStep(std::move(project), std::move(columns), step.plan->rows);
}

}  // namespace

JoinPlanner::Pair JoinPlanner::SidesOf(const logical::PairJoin& join, const Wanted& wanted) const {
  // A RIGHT join is a LEFT join with its sides swapped.
  const bool turned = join.kind == JoinKind::kRight;
  Pair pair{.kind = turned ? JoinKind::kLeft : join.kind,
            .outer = turned ? join.right : join.left,
            .inner = turned ? join.left : join.right,
            .conditions = join.conditions};
  pair.is_unused =
      pair.kind == JoinKind::kLeft &&
      IsUnusedLeftJoin(planner_.binding(), pair.inner, pair.conditions, wanted.attributes);
  if (pair.is_unused) return pair;
  const AttributeSet& outer = pair.outer->attributes;
  const AttributeSet references = OuterAttributesOf(*pair.inner);
  pair.is_lateral = pair.kind == JoinKind::kInner || references.HasAnyOf(outer);
  pair.right = RightSide(*pair.inner);
  const bool may_look_up =
      pair.kind != JoinKind::kFull && pair.kind != JoinKind::kNullAnti && !pair.is_lateral;
  if (may_look_up)
    MoveBehind(&pair.right.conditions, TakeWithin(&pair.conditions, pair.inner->attributes, outer));

  pair.below.attributes = wanted.attributes;
  pair.below.attributes.AddAll(AttributesOf(pair.conditions));
  if (pair.is_lateral) pair.below.attributes.AddAll(references);
  if (may_look_up && pair.right.relation == pair.inner.get()) {
    pair.right.subquery = JoinedSubquery::Of(&planner_, pair.inner, pair.right.conditions,
                                             pair.below.attributes, depth_);
  }
  const auto is_outer = [&outer](const OrderColumn& column) { return outer.Has(column.attribute); };
  if (pair.kind != JoinKind::kFull && std::ranges::all_of(wanted.order, is_outer)) {
    pair.below.order = wanted.order;
    pair.below.rows = wanted.rows;
    pair.right.under_limit = std::isfinite(wanted.rows);
    // Each left row yields at least one row, so the limit also applies to the left input.
    if (pair.kind == JoinKind::kLeft) pair.below.first = wanted.first;
  }
  return pair;
}

Step JoinPlanner::Build(const logical::PairJoin& join, const Wanted& wanted) {
  order_ = wanted.order;
  Pair pair = SidesOf(join, wanted);
  if (pair.is_unused) return planner_.Build(*pair.outer, wanted);
  Step left = planner_.Build(*pair.outer, pair.below);
  if (pair.is_lateral) {
    return Lateral(pair.kind, std::move(left), pair.inner, std::move(pair.conditions),
                   wanted.attributes);
  }
  return Join(pair.kind, std::move(left), pair.right, std::move(pair.conditions),
              wanted.attributes);
}

Step JoinPlanner::Lateral(JoinKind kind, Step left, const logical::RelationPtr& right,
                          Conditions conditions, const AttributeSet& wanted) {
  const logical::RelationPtr rows =
      NarrowedLateral(right, &conditions, &planner_.binding().estimator());
  return planner_.LateralJoin(kind, std::move(left), *rows, conditions, wanted);
}

// If the left rows turn out to be many, a hash join takes over. Within a subquery that is itself
// repeated, each scan turns to a hash table instead. That keeps the size of nested plans in bounds.
Step JoinPlanner::LookUpInSubquery(JoinKind kind, const Step& left, const Right& right,
                                   const Way& way, const Conditions& conditions,
                                   const AttributeSet& wanted) {
  AttributeSet of_left;
  for (const Attribute attribute : left.layout) of_left.Add(attribute);
  const auto is_key = [&](const ExpressionPtr& condition) {
    return LeftSideOfKey(condition, of_left, right.relation->attributes).has_value();
  };
  const bool gives_way = !planner_.is_repeated() && planner_.Allows(PlanRewrite::kHashJoins) &&
                         !right.subquery->locks_rows() && !AnyWaits(conditions) &&
                         std::ranges::none_of(conditions, IsVolatile) &&
                         std::ranges::any_of(conditions, is_key);
  const SubqueryLookup& lookup = *way.in_subquery;
  Step step = planner_.LateralJoin(kind, left, *lookup.rows, lookup.rest, wanted, gives_way);
  step.plan->rows = way.rows;
  if (!gives_way) return step;

  Wanted read{.attributes = wanted};
  read.attributes.AddAll(AttributesOf(conditions));
  Layout columns(step.layout.begin() + std::ssize(left.layout), step.layout.end());
  Step all = StartWithOrNull(Read(right, read), std::move(columns), &planner_);
  auto& plan = std::get<LateralJoinPlan>(step.plan->node);
  plan.hashed = HashOrLoop(kind, left, std::move(all), conditions, way.rows).plan;
  plan.hashed_after = way.lookups_max;
  return step;
}

}  // namespace sql
