#include "sql/engine/plan/optimize/efforts.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "runtime/tasks/interrupt.h"
#include "sql/engine/plan/estimates/estimates.h"
#include "sql/engine/plan/optimize/join_planner.h"
#include "sql/engine/plan/trees/logical_parts.h"

namespace sql {
namespace {

// What a subquery or a routine in a column costs for each row.
constexpr double kWaitingValueCost = 4 * kLookupCost;

struct EffortOfStep {
  PhysicalPlanner* planner;
  const logical::RelationPtr& relation;
  const Wanted& wanted;
  SearchDepth depth;

  Estimator& estimator() const { return planner->binding().estimator(); }
  Effort Of(const logical::RelationPtr& input, const Wanted& below) const {
    return EffortOf(planner, input, below, depth);
  }
  // Returns the wanted attributes, and those that the step's own expressions read.
  AttributeSet Read() const {
    AttributeSet read = wanted.attributes;
    logical::VisitParts(
        &relation->node, [](logical::RelationPtr*) {},
        [&read](ExpressionPtr* expression) { AddAttributes(**expression, &read); });
    return read;
  }
  // For a step that needs all rows of its input, and spends `each` on every one.
  Effort AfterAllRows(const logical::RelationPtr& input, double each) const {
    const Effort below = Of(input, {.attributes = Read()});
    return {below.rows, below.cost + each * below.rows, wanted.order.empty()};
  }
  // For a step that computes `columns` from each row of `input`.
  Effort WithColumns(const logical::RelationPtr& input,
                     const std::vector<logical::Computed>& columns) const {
    const auto order = OrderBefore(wanted.order, columns, input->attributes);
    Wanted below{.attributes = wanted.attributes};
    if (order) below = {.attributes = wanted.attributes, .order = *order, .rows = wanted.rows};
    double each = 0;
    for (const logical::Computed& column : columns) {
      if (!wanted.attributes.Has(column.attribute)) continue;
      AddAttributes(*column.value, &below.attributes);
      if (Waits(*column.value)) each += kWaitingValueCost;
    }
    Effort effort = Of(input, below);
    effort.ordered = effort.ordered && order.has_value();
    effort.cost += each * (effort.ordered ? std::min(effort.rows, wanted.rows) : effort.rows);
    return effort;
  }

  Effort operator()(const logical::Scan& node) const {
    return node.table.table->indexes.empty() ? OfRowsAtHand() : EffortOfScan(node, {}, wanted);
  }
  Effort operator()(const logical::Join& node) const {
    const bool needs_share = node.inputs.size() > 1 && std::isfinite(wanted.rows);
    const double share = needs_share ? wanted.rows / estimator().RowsOf(*relation) : 1;
    return JoinPlanner(planner, depth).Estimate(node, wanted, share);
  }
  Effort operator()(const logical::PairJoin& node) const {
    return JoinPlanner(planner, depth).Estimate(node, wanted);
  }
  Effort operator()(const logical::Extend& node) const {
    return WithColumns(node.input, node.columns);
  }
  Effort operator()(const logical::Apply& node) const {
    if (!wanted.attributes.Has(node.subquery.result)) return Of(node.input, wanted);
    const AttributeSet outer = OuterAttributesOf(node.subquery);
    Wanted below = wanted;
    below.attributes.AddAll(outer);
    Effort effort = Of(node.input, below);
    if (outer.HasAnyOf(node.input->attributes))
      effort.cost += kWaitingValueCost * std::min(effort.rows, wanted.rows);
    return effort;
  }
  Effort operator()(const logical::Aggregation& node) const {
    Effort effort = AfterAllRows(node.input, 1);
    effort.rows = estimator().GroupsOf(node, effort.rows);
    return effort;
  }
  Effort operator()(const logical::Distinct& node) const {
    Effort effort = AfterAllRows(node.input, 1);
    effort.rows = estimator().GroupsOf(node.keys, effort.rows).value_or(effort.rows);
    return effort;
  }
  Effort operator()(const logical::Window& node) const {
    return AfterAllRows(node.input, kKeepCost);
  }
  Effort operator()(const logical::Sort& node) const {
    const std::vector<OrderColumn> order = ColumnsOf(node.keys);
    if (order.empty() || !Ordering{.columns = order}.Satisfies(wanted.order))
      return AfterAllRows(node.input, kKeepCost);
    const Effort below = Of(node.input, {Read(), order, wanted.rows});
    return {below.rows, below.cost + (below.ordered ? 0 : kKeepCost * below.rows)};
  }
  Effort operator()(const logical::Limit& node) const {
    if (node.barrier) return Of(node.input, wanted);
    Wanted below{.attributes = Read()};
    if (node.count != nullptr) below.rows = std::max(1.0, estimator().RowsOf(*relation));
    const Effort effort = Of(node.input, below);
    return {std::min(effort.rows, below.rows), effort.cost, wanted.order.empty()};
  }
  Effort operator()(const logical::SetOperation& node) const {
    const bool is_union = node.kind == logical::SetOperation::Kind::kUnionAll;
    Effort all{.ordered = wanted.order.empty()};
    for (size_t i = 0; i < node.inputs.size(); ++i) {
      const logical::SetOperation::Input& input = node.inputs[i];
      const Effort one = is_union ? WithColumns(input.relation, logical::ColumnsOfInput(node, i))
                                  : Of(input.relation, {.attributes = AttributesOf(input.values)});
      all.rows += one.rows;
      all.cost += one.cost + (is_union ? 0 : kKeepCost * one.rows);
      all.ordered = all.ordered || (is_union && one.ordered);
    }
    return all;
  }
  template <typename Other>
  Effort operator()(const Other&) const {
    return OfRowsAtHand();
  }

  Effort OfRowsAtHand() const {
    const double rows = estimator().RowsOf(*relation);
    return {rows, rows, wanted.order.empty()};
  }
};

// Returns the share of a step's rows that its reader takes, which wants `below` of them.
double ShareTaken(const Effort& effort, const Wanted& below) {
  return effort.ordered && below.rows < effort.rows ? below.rows / effort.rows : 1;
}

}  // namespace

Effort EffortOf(PhysicalPlanner* planner, const logical::RelationPtr& relation,
                const Wanted& wanted, SearchDepth depth) {
  if (runtime::Interrupted()) return {};
  return std::visit(EffortOfStep{planner, relation, wanted, depth}, relation->node);
}

Effort EffortOfScan(const logical::Scan& scan, const Conditions& conditions, const Wanted& wanted) {
  const AccessPath path = ChooseAccess({.table = scan.table,
                                        .conditions = conditions,
                                        .wanted = wanted.attributes,
                                        .order = wanted.order,
                                        .rows_wanted = wanted.rows,
                                        .may_unite = true});
  return {path.rows, path.cost, path.ordering.Satisfies(wanted.order)};
}

// --- The estimates of JoinPlanner ---

Effort JoinPlanner::EstimateAlone(const Input& input, Wanted wanted) const {
  const Right& side = input.right;
  if (side.scan != nullptr) return EffortOfScan(*side.scan, side.conditions, wanted);
  const double share = planner_.binding().estimator().ShareOf(side.conditions);
  wanted.attributes.AddAll(AttributesOf(side.conditions));
  if (share > 0) wanted.rows /= share;
  Effort effort = EffortOf(&planner_, input.source, wanted, depth_);
  effort.rows = std::max(1.0, effort.rows * share);
  return effort;
}

Effort JoinPlanner::Estimate(const logical::Join& join, const Wanted& wanted, double wanted_share) {
  Collect(join, wanted.attributes);
  if (inputs_.size() == 1) return EstimateAlone(inputs_[0], wanted);
  CountInputs();
  Input& first = inputs_[ChooseFirst(wanted)];
  Wanted below{.attributes = StillWanted(wanted.attributes)};
  const bool leads = wanted.order.empty() || first.GivesOrder(wanted.order);
  if (leads) below.order = wanted.order;
  if (leads && wanted_share < 1) below.rows = std::max(1.0, first.rows * wanted_share);
  Effort effort = EstimateAlone(first, below);
  effort.ordered = effort.ordered && leads;
  const double share = ShareTaken(effort, below);
  effort.rows *= share;
  MarkJoined(&first);
  for (size_t i = 1; i < inputs_.size() && !runtime::Interrupted(); ++i) {
    Input& next = inputs_[ChooseNext(effort.rows)];
    const Conditions conditions = ConditionsWith(next);
    MarkJoined(&next);
    next.right.under_limit = share < 1;
    if (next.outer.empty()) {
      const Way way = FindWay(planner_.binding(), JoinKind::kInner, effort.rows, next.right,
                              conditions, below.attributes, fixed_);
      effort.rows = way.rows;
      effort.cost += way.cost;
    } else {
      const Effort run = EstimateAlone(next, {.attributes = below.attributes});
      effort.cost += effort.rows * (kRunCost + run.cost);
      effort.rows *= run.rows * planner_.binding().estimator().ShareOf(conditions);
    }
  }
  effort.rows = std::max(1.0, effort.rows / share);
  return effort;
}

Effort JoinPlanner::Estimate(const logical::PairJoin& join, const Wanted& wanted) {
  const Pair pair = SidesOf(join, wanted);
  if (pair.is_unused) return EffortOf(&planner_, pair.outer, wanted, depth_);
  Effort effort = EffortOf(&planner_, pair.outer, pair.below, depth_);
  effort.ordered = effort.ordered && pair.below.order.size() == wanted.order.size();
  const double share = ShareTaken(effort, pair.below);
  const double left_rows = effort.rows * share;
  if (pair.is_lateral) {
    const Effort run =
        EffortOf(&planner_, pair.inner, {.attributes = pair.below.attributes}, depth_);
    effort.cost += left_rows * (kRunCost + run.cost);
    effort.rows *= std::max(1.0, run.rows);
    return effort;
  }
  const Way way = FindWay(planner_.binding(), pair.kind, left_rows, pair.right, pair.conditions,
                          pair.below.attributes, {});
  effort.cost += way.cost;
  effort.rows = (pair.kind >= JoinKind::kSemi ? std::min(way.rows, left_rows) : way.rows) / share;
  return effort;
}

}  // namespace sql
