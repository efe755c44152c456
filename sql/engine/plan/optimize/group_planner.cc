// Plans aggregates and window functions.
#include <algorithm>
#include <cmath>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "runtime/levels/release.h"
#include "sql/engine/plan/conditions/conditions.h"
#include "sql/engine/plan/estimates/estimates.h"
#include "sql/engine/plan/family_join.h"
#include "sql/engine/plan/optimize/efforts.h"
#include "sql/engine/plan/optimize/index_probes.h"
#include "sql/engine/plan/optimize/joined_subquery.h"
#include "sql/engine/plan/optimize/null_rows.h"
#include "sql/engine/plan/optimize/partition_scan.h"
#include "sql/engine/plan/optimize/physical_planner.h"
#include "sql/engine/plan/optimize/rewrite.h"
#include "sql/engine/plan/optimize/window_limits.h"
#include "sql/engine/plan/trees/logical_parts.h"

namespace sql {
namespace {

// min(x) and max(x) need only the first x that is not null, in the order that this returns.
// Precondition: the call has no FILTER.
std::optional<OrderColumn> OrderOfExtreme(const AggregateCallPlan& call) {
  const bool greatest = call.aggregate->Has(kGreatest);
  if ((!greatest && !call.aggregate->Has(kLeast)) || call.filter != nullptr) return std::nullopt;
  const ColumnRef* const column = As<ColumnRef>(call.arguments[0]);
  if (column == nullptr) return std::nullopt;
  return OrderColumn{.attribute = column->slot,
                     .order = {.descending = greatest, .nulls_first = greatest}};
}

// Precondition: that is the only call. Nulls sort above all values, so for max() there are none.
std::optional<OrderColumn> ExtremeOf(const logical::Aggregation& node) {
  if (!node.groups.empty() || node.calls.size() != 1) return std::nullopt;
  const AggregateCallPlan& call = node.calls[0].plan;
  const std::optional<OrderColumn> order = OrderOfExtreme(call);
  if (order && order->order.descending && !IsNeverNull(*node.input, *call.arguments[0]))
    return std::nullopt;
  return order;
}

using AggregateCalls = std::vector<const logical::Aggregation::Call*>;

// If all calls are min() or max() over a subquery, returns the first row of that subquery for each
// of them, with the attributes `used`. Returns null unless that is far cheaper than all its rows.
logical::RelationPtr EndsOfSubquery(const logical::Aggregation& node, const AggregateCalls& calls,
                                    const AttributeSet& used, PhysicalPlanner* planner) {
  constexpr double kGainMin = 4;
  const auto is_extreme = [](const auto* call) { return OrderOfExtreme(call->plan).has_value(); };
  if (!node.groups.empty() || calls.empty() || !std::ranges::all_of(calls, is_extreme) ||
      !planner->Allows(PlanRewrite::kExtremes) || logical::IsPlainSource(node.input) ||
      !node.input->attributes.HasAll(used) || !CanRunInParts(node.input))
    return nullptr;
  logical::SetOperation ends;
  std::vector<ExpressionPtr> values;
  used.ForEach([&](Attribute attribute) {
    ends.columns.push_back(attribute);
    values.push_back(planner->binding().Ref(attribute));
  });
  double cost = 0;
  for (const logical::Aggregation::Call* const call : calls) {
    const ExpressionPtr& value = call->plan.arguments[0];
    const OrderColumn order = OrderOfExtreme(call->plan).value_or(OrderColumn());
    logical::RelationPtr rows = node.input;
    if (order.order.descending && !IsNeverNull(*rows, *value))
      rows = NarrowedCopy(rows, {IsNotNull(value)}, &planner->binding().estimator());
    const Effort effort = EffortOf(planner, rows, {used, {order}, 1}, SearchDepth::kLookups);
    if (!effort.ordered) return nullptr;
    cost += effort.cost;
    logical::Limit first{.input = logical::Make(logical::Sort{rows, {{value, order.order}}}),
                         .count = MakeConstant(kBigintType, Datum(int64_t{1})),
                         .offset = nullptr};
    ends.inputs.push_back({logical::Make(std::move(first)), values});
  }
  if (kGainMin * cost >
      EffortOf(planner, node.input, {.attributes = used}, SearchDepth::kLookups).cost)
    return nullptr;
  return calls.size() == 1 ? ends.inputs.front().relation : logical::Make(std::move(ends));
}

// Removes the keys that follow from the primary key of their table, if that is among the keys too.
// It looks only through joins, because a grouping set could put nulls into some of the columns.
void RemoveDependentKeys(const logical::RelationPtr& rows, AttributeSet* keys) {
  if (const auto* const join = logical::As<logical::Join>(rows)) {
    for (const logical::RelationPtr& input : join->inputs) RemoveDependentKeys(input, keys);
  } else if (const auto* const pair = logical::As<logical::PairJoin>(rows)) {
    RemoveDependentKeys(pair->left, keys);
    RemoveDependentKeys(pair->right, keys);
  } else if (const auto* const scan = logical::As<logical::Scan>(rows)) {
    const Table& table = *scan->table.table;
    if (table.indexes.empty() || table.partitioning || !table.primary().unique) return;
    AttributeSet primary;
    for (const IndexColumn& key : table.primary().columns)
      primary.Add(scan->table.first + key.column);
    if (!keys->HasAll(primary)) return;
    keys->Remove(rows->attributes);
    keys->AddAll(primary);
  }
}

// If only the first groups are wanted, asks for the input in the order of the groups, and for as
// many rows as those have. Precondition: all keys are columns.
// `keys` then loses those that need no order.
void WantFirstGroups(const logical::Aggregation& node, double wanted, Estimator* estimator,
                     Wanted* below, AttributeSet* keys) {
  const auto is_column = [](const logical::Computed& group) {
    const ColumnRef* const column = As<ColumnRef>(group.value);
    return column != nullptr && column->slot == group.attribute;
  };
  if (node.groups.empty() || !std::isfinite(wanted) || !estimator->Allows(PlanRewrite::kSkipSort) ||
      !std::ranges::all_of(node.groups, is_column))
    return;
  const double rows = estimator->RowsOf(*node.input);
  const double groups = estimator->GroupsOf(node, rows);
  if (wanted >= groups) return;
  below->rows = wanted * rows / groups;
  RemoveDependentKeys(node.input, keys);
  for (const OrderColumn& column : below->order) keys->Add(column.attribute);
  const SortOrder direction = below->order.empty() ? SortOrder() : below->order.back().order;
  for (const logical::Computed& group : node.groups) {
    if (keys->Has(group.attribute) &&
        std::ranges::count(below->order, group.attribute, &OrderColumn::attribute) == 0)
      below->order.push_back({group.attribute, direction});
  }
}

// Whether any node can evaluate the expression once its row-independent parts are constants.
bool RunsAnywhere(const ExpressionPtr& expression) {
  if (expression == nullptr) return true;
  if (AttributesOf(*expression).empty()) return VolatilityOf(*expression) != Volatility::kVolatile;
  const Call* const call = As<Call>(expression);
  if (call != nullptr && call->function->volatility != Volatility::kImmutable) return false;
  const std::vector<ExpressionPtr> parts = PartsOf(*expression);
  return std::all_of(parts.begin(), parts.end(), RunsAnywhere);
}

// Returns a join of interleaved tables, of which at least one gives many rows.
std::optional<FamilyJoin> FamilyJoinAt(const Plan& plan) {
  const auto if_long = [](const auto& join) {
    const bool is_long = std::max(join.left->rows, join.right->rows) >= kManyEntries;
    return is_long ? AsFamilyJoin(join) : std::nullopt;
  };
  if (const auto* const join = std::get_if<HashJoinPlan>(&plan.node)) return if_long(*join);
  if (const auto* const join = std::get_if<MergeJoinPlan>(&plan.node)) return if_long(*join);
  return std::nullopt;
}

// Returns a scan below joins, unions, filters and projections that the shards could run on its
// rows. Returns null unless the scan is long, and is partitioned or `combined` with others by a
// join or a union. All right sides must look small, except in a first join of interleaved tables.
const ScanPlan* ScanBelowSmallJoins(const Plan& plan, bool combined = false) {
  constexpr double kRightRowsMax = 64 << 10;
  const auto all = [](const std::vector<ExpressionPtr>& expressions) {
    return !AnyWaits(expressions) && std::ranges::all_of(expressions, RunsAnywhere);
  };
  if (const std::optional<FamilyJoin> family = FamilyJoinAt(plan);
      family && RunsAnywhere(family->parent->filter) &&
      (family->condition == nullptr || all({family->condition}))) {
    return family->child;
  }
  if (const auto* const join = std::get_if<HashJoinPlan>(&plan.node)) {
    const bool keeps_left = join->kind != JoinKind::kRight && join->kind != JoinKind::kFull;
    if (!keeps_left || join->kind == JoinKind::kNullAnti || join->right->rows > kRightRowsMax ||
        !all(join->left_keys) || (join->condition != nullptr && !all({join->condition}))) {
      return nullptr;
    }
    return ScanBelowSmallJoins(*join->left, true);
  }
  if (const auto* const filter = std::get_if<FilterPlan>(&plan.node))
    return all({filter->condition}) ? ScanBelowSmallJoins(*filter->input, combined) : nullptr;
  if (const auto* const project = std::get_if<ProjectPlan>(&plan.node)) {
    if (project->appends || !all(project->expressions)) return nullptr;
    return ScanBelowSmallJoins(*project->input, combined);
  }
  if (const auto* const append = std::get_if<AppendPlan>(&plan.node);
      append != nullptr && append->order.empty()) {
    for (const PlanPtr& input : append->inputs) {
      if (const ScanPlan* const scan = ScanBelowSmallJoins(*input, true)) return scan;
    }
  }
  const auto* const scan = std::get_if<ScanPlan>(&plan.node);
  if (scan == nullptr || scan->hashed != nullptr || !scan->keys.empty()) return nullptr;
  if (scan->partitions != nullptr) return scan->partitions->HasLongLeaves(*scan) ? scan : nullptr;
  return combined && plan.rows >= 2 * kManyEntries ? scan : nullptr;
}

// Whether the shards can compute partial aggregates over the scan. Precondition: all calls on its
// rows are immutable, and each aggregate can merge partial states in any order. A sum of floats
// cannot, because its rounding would depend on where the pages end.
bool CanSumAtShards(const AggregatePlan& plan, const ScanPlan& scan) {
  const auto can_be_saved = [](const AggregateCallPlan& call) {
    return !call.distinct && call.order.empty() && RunsAnywhere(call.filter) &&
           std::all_of(call.arguments.begin(), call.arguments.end(), RunsAnywhere) &&
           call.aggregate->since == runtime::kOldestLevel &&
           call.aggregate->accumulate()->saved_by_shards() &&
           !call.aggregate->accumulate()->rounds();
  };
  return scan.limit == nullptr && RunsAnywhere(scan.filter) &&
         std::all_of(plan.groups.begin(), plan.groups.end(), RunsAnywhere) &&
         std::all_of(plan.aggregates.begin(), plan.aggregates.end(), can_be_saved);
}

// These two list the expressions that a call evaluates on its rows.
std::vector<ExpressionPtr> InputsOfCall(const AggregateCallPlan& call) {
  std::vector<ExpressionPtr> inputs = call.arguments;
  if (call.filter != nullptr) inputs.push_back(call.filter);
  for (const SortKey& key : call.order) inputs.push_back(key.expression);
  return inputs;
}
std::vector<ExpressionPtr> InputsOfCall(const WindowCallPlan& call) {
  std::vector<ExpressionPtr> inputs = call.arguments;
  if (call.filter != nullptr) inputs.push_back(call.filter);
  for (const SortKey& key : call.order_by) inputs.push_back(key.expression);
  MoveBehind(&inputs, call.partition_by);
  MoveBehind(&inputs, call.bounds);
  return inputs;
}

}  // namespace

ExpressionPtr PhysicalPlanner::RepeatableFilter(const ExpressionPtr& filter, Step* input) {
  if (filter == nullptr) return nullptr;
  return VolatilityOf(*filter) == Volatility::kVolatile ? Append(filter, input)
                                                        : Precomputed(filter, input);
}

Step PhysicalPlanner::BuildNode(const logical::Aggregation& node, const Wanted& wanted) {
  AttributeSet used;
  AttributeSet groups;
  for (const logical::Computed& group : node.groups) {
    AddAttributes(*group.value, &used);
    groups.Add(group.attribute);
  }
  AggregateCalls calls;
  for (const logical::Aggregation::Call& call : node.calls) {
    const std::vector<ExpressionPtr> inputs = InputsOfCall(call.plan);
    if (IsUnused(call.result, wanted) && std::ranges::none_of(inputs, HasEffects)) continue;
    calls.push_back(&call);
    used.AddAll(AttributesOf(inputs));
  }
  Wanted below{.attributes = used};
  if (std::all_of(wanted.order.begin(), wanted.order.end(),
                  [&](const OrderColumn& column) { return groups.Has(column.attribute); })) {
    below.order = wanted.order;
    WantFirstGroups(node, wanted.rows, &binding_.estimator(), &below, &groups);
  }
  if (const std::optional<OrderColumn> extreme = ExtremeOf(node);
      extreme && Allows(PlanRewrite::kExtremes)) {
    below.order = {*extreme};
    below.rows = 1;
    below.first = MakeConstant(kBigintType, Datum(int64_t{1}));
  }
  std::optional<Step> probes = ProbeExtremes(node, this);
  if (const logical::RelationPtr ends = probes ? nullptr : EndsOfSubquery(node, calls, used, this))
    probes = Build(*ends, {.attributes = used});
  Step input = probes ? *std::move(probes) : Build(*node.input, below);

  AggregatePlan aggregate;
  Layout layout;
  for (const logical::Computed& group : node.groups) {
    aggregate.groups.push_back(LowerOn(group.value, &input));
    layout.push_back(group.attribute);
  }
  for (const logical::Aggregation::Call* call : calls) {
    AggregateCallPlan lowered = call->plan;
    const ExpressionPtr filter = RepeatableFilter(lowered.filter, &input);
    lowered.filter = Lower(filter, input.layout);
    lowered.arguments = LowerOn(lowered.arguments, &input, filter);
    lowered.order = LowerOn(lowered.order, &input, filter);
    aggregate.aggregates.push_back(std::move(lowered));
    layout.push_back(call->result);
  }
  aggregate.sorted =
      !node.groups.empty() && Allows(PlanRewrite::kSkipSort) && input.ordering.Groups(groups);
  if (auto* const scan = std::get_if<ScanPlan>(&input.plan->node);
      scan != nullptr && input.long_scan && !aggregate.sorted && CanSumAtShards(aggregate, *scan)) {
    aggregate.at_shards = true;
    scan->filter_at_shards = scan->filter != nullptr;
  } else if (const ScanPlan* const joined = ScanBelowSmallJoins(*input.plan)) {
    // A merge join sorts by the parent. Unless that order is wanted, partial sums are worth more.
    const bool may_stop_early = wanted.order.empty() && wanted.rows < input.plan->rows;
    const bool needs_no_order = FamilyJoinAt(*input.plan) && below.order.empty() && !may_stop_early;
    aggregate.at_shards = Allows(PlanRewrite::kAtShards) && (!aggregate.sorted || needs_no_order) &&
                          CanSumAtShards(aggregate, *joined);
    if (aggregate.at_shards) aggregate.sorted = false;
  }
  const double rows = binding_.estimator().GroupsOf(node, input.plan->rows);
  aggregate.input = std::move(input.plan);
  Ordering ordering;
  if (aggregate.sorted) ordering = std::move(input.ordering);
  return MakeStep(std::move(aggregate), std::move(layout), rows, std::move(ordering));
}

void PhysicalPlanner::PrecomputeKeys(std::vector<WindowCallPlan>* calls, Step* input) {
  std::vector<std::pair<ExpressionPtr, ExpressionPtr>> known;  // Each key, and its column.
  const auto find = [&](const ExpressionPtr& value) -> ExpressionPtr {
    for (const auto& [key, column] : known) {
      if (AlikeButForType(*key, *value)) return Relabelled(column, value->type);
    }
    return nullptr;
  };
  const auto precompute = [&](ExpressionPtr* key) {
    if (!Waits(**key) && VolatilityOf(**key) != Volatility::kVolatile) return;
    if (find(*key) == nullptr) known.emplace_back(*key, Append(*key, input));
    *key = find(*key);
  };
  for (WindowCallPlan& call : *calls) {
    for (ExpressionPtr& key : call.partition_by) precompute(&key);
    for (SortKey& key : call.order_by) precompute(&key.expression);
    for (ExpressionPtr& bound : call.bounds) bound = Rewrite(bound, find);
  }
  // As in PostgreSQL, arguments with effects are computed in the order of their window.
  const auto first = std::ranges::find_if(*calls, [](const WindowCallPlan& call) {
    return std::ranges::any_of(call.arguments, HasEffects) ||
           (call.filter != nullptr && HasEffects(call.filter));
  });
  if (first == calls->end()) return;
  std::vector<SortKey> keys = first->order_by;
  for (size_t i = first->partition_by.size(); i-- > 0;)
    keys.insert(keys.begin(), {first->partition_by[i], {}});
  if (keys.empty()) return;
  *input = MakeStep(SortPlan{.input = input->plan, .keys = Lower(keys, input->layout)},
                    input->layout, input->plan->rows);
}

Step PhysicalPlanner::BuildNode(const logical::Window& node, const Wanted& wanted) {
  return BuildWindow(node, wanted, nullptr);
}

Step PhysicalPlanner::BuildWindow(const logical::Window& node, Wanted wanted,
                                  const RankLimit* limit) {
  AttributeSet used = wanted.attributes;
  WindowPlan window;
  Layout results;
  for (const logical::Window::Call& call : node.calls) {
    const std::vector<ExpressionPtr> inputs = InputsOfCall(call.plan);
    if (IsUnused(call.result, wanted) && std::ranges::none_of(inputs, HasEffects)) continue;
    window.calls.push_back(call.plan);
    results.push_back(call.result);
    used.AddAll(AttributesOf(inputs));
  }
  if (results.empty()) return Build(*node.input, wanted);
  if (limit != nullptr)
    wanted.rows = std::max(1.0, binding_.estimator().RowsAllowedBy(limit->last));
  const WindowInput needed = Allows(PlanRewrite::kLimitWindows)
                                 ? InputForFirstRows(window.calls, node.input, wanted, limit)
                                 : WindowInput{node.input};
  window.sorted = needed.ordering.has_value();
  Wanted below{.attributes = std::move(used)};
  if (window.sorted) below.rows = wanted.rows;
  Step input = Build(*needed.rows, below);
  PrecomputeKeys(&window.calls, &input);
  for (WindowCallPlan& call : window.calls) {
    call.partition_by = Lower(call.partition_by, input.layout);
    call.order_by = Lower(call.order_by, input.layout);
    call.bounds = LowerOn(call.bounds, &input);
    const ExpressionPtr filter = RepeatableFilter(call.filter, &input);
    call.filter = Lower(filter, input.layout);
    call.arguments = LowerOn(call.arguments, &input, filter);
  }
  Layout layout = input.layout;
  layout.insert(layout.end(), results.begin(), results.end());
  const double rows = input.plan->rows;
  window.input = std::move(input.plan);
  if (window.sorted && limit != nullptr) {
    window.last_rank = Lower(limit->last, {});
    window.rank_slot = std::ranges::find(layout, limit->call->result) - layout.begin();
  }
  return MakeStep(std::move(window), std::move(layout), rows, needed.ordering.value_or(Ordering()));
}

}  // namespace sql
