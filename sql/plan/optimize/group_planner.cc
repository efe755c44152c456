// Plans aggregates and window functions.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "runtime/release.h"
#include "sql/plan/conditions.h"
#include "sql/plan/estimates.h"
#include "sql/plan/optimize/index_probes.h"
#include "sql/plan/optimize/physical_planner.h"

namespace sql {
namespace {

// min(x) and max(x) need the first row only, if rows come in the order of x. Precondition: that
// is the only call, and it has no FILTER.
std::optional<OrderColumn> ExtremeOf(const logical::Aggregation& node) {
  if (!node.groups.empty() || node.calls.size() != 1) return std::nullopt;
  const AggregateCallPlan& call = node.calls[0].plan;
  const bool greatest = call.aggregate->Has(kGreatest);
  if ((!greatest && !call.aggregate->Has(kLeast)) || call.filter != nullptr) return std::nullopt;
  const ColumnRef* const column = As<ColumnRef>(call.arguments[0]);
  if (column == nullptr) return std::nullopt;
  // Nulls sort above all values but max() ignores them, so the column must have no nulls.
  if (greatest && !IsNeverNull(*node.input, *call.arguments[0])) return std::nullopt;
  return OrderColumn{.attribute = column->slot,
                     .order = {.descending = greatest, .nulls_first = greatest}};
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

// Whether the shards can compute partial aggregates over the scan. Precondition: all calls on its
// rows are immutable, and each aggregate can merge partial states in any order.
bool CanSumAtShards(const AggregatePlan& plan, const ScanPlan& scan) {
  const auto can_be_saved = [](const AggregateCallPlan& call) {
    return !call.distinct && call.order.empty() && RunsAnywhere(call.filter) &&
           std::all_of(call.arguments.begin(), call.arguments.end(), RunsAnywhere) &&
           call.aggregate->since == runtime::kOldestLevel &&
           call.aggregate->accumulate()->saved_by_shards();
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
  std::vector<const logical::Aggregation::Call*> calls;
  for (const logical::Aggregation::Call& call : node.calls) {
    const std::vector<ExpressionPtr> inputs = InputsOfCall(call.plan);
    if (IsUnused(call.result, wanted) && std::ranges::none_of(inputs, HasEffects)) continue;
    calls.push_back(&call);
    used.AddAll(AttributesOf(inputs));
  }
  Wanted below{.attributes = used};
  if (std::all_of(wanted.order.begin(), wanted.order.end(),
                  [&](const OrderColumn& column) { return groups.Has(column.attribute); }))
    below.order = wanted.order;
  if (const std::optional<OrderColumn> extreme = ExtremeOf(node);
      extreme && Allows(PlanRewrite::kExtremes)) {
    below.order = {*extreme};
    below.rows = 1;
    below.first = MakeConstant(kBigintType, Datum(int64_t{1}));
  }
  std::optional<Step> probes = ProbeExtremes(node, this);
  Step input = probes ? *std::move(probes) : Build(*node.input, below);

  AggregatePlan aggregate;
  Layout layout;
  std::vector<ExpressionPtr> keys;
  for (const logical::Computed& group : node.groups) {
    keys.push_back(group.value);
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
  }
  const double guess = keys.empty() ? 1 : std::max(1.0, input.plan->rows / 10);
  const double rows = binding_.estimator().GroupsOf(keys, input.plan->rows).value_or(guess);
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
  Step input = Build(*node.input, {.attributes = used});
  if (results.empty()) return input;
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
  return MakeStep(std::move(window), std::move(layout), rows);
}

}  // namespace sql
