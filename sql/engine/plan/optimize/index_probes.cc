#include "sql/engine/plan/optimize/index_probes.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "sql/engine/plan/conditions/conditions.h"
#include "sql/engine/plan/estimates/estimates.h"

namespace sql {
namespace {

// Appends the rows of the steps, which all get `layout`. A column that a step lacks is null.
Step AppendProbes(std::vector<Step> steps, const Layout& layout, PhysicalPlanner* planner) {
  AppendPlan append;
  double rows = 0;
  for (Step& step : steps) {
    std::vector<Query::Column> columns;
    for (const Attribute attribute : layout) {
      const AttributeInfo& info = planner->binding().Info(attribute);
      columns.push_back(
          {info.name, std::ranges::count(step.layout, attribute) > 0
                          ? MakeColumnRef(info.type, attribute, std::string(info.name))
                          : MakeConstant(info.type, Datum())});
    }
    rows += step.plan->rows;
    append.inputs.push_back(planner->Project(std::move(step), columns).plan);
  }
  return planner->MakeStep(std::move(append), layout, rows);
}

// Returns the request for the row that has the call's result, if the call is min() or max().
std::optional<AccessRequest> ProbeFor(const AggregateCallPlan& call, AccessRequest request) {
  const bool greatest = call.aggregate->Has(kGreatest);
  if ((!greatest && !call.aggregate->Has(kLeast)) || call.filter != nullptr || !call.order.empty())
    return std::nullopt;
  const TableColumns& table = request.table;
  const ExpressionPtr& value = call.arguments[0];
  const ColumnRef* const column = As<ColumnRef>(value);
  const std::optional<Attribute> key =
      column != nullptr ? column->slot : IndexedValueOf(table, *value);
  if (!key || !table.Has(*key)) return std::nullopt;
  if (greatest && !table.table->columns[*key - table.first].not_null) {
    request.conditions.push_back(MakeExpression(
        kBooleanType, NotExpression{MakeExpression(kBooleanType, IsNullExpression{value})}));
  }
  AddAttributes(*value, &request.wanted);
  request.order = {{*key, {.descending = greatest, .nulls_first = greatest}}};
  request.rows_wanted = 1;
  return request;
}

}  // namespace

Step ScanUnion(const logical::Scan& scan, const AccessPath& path, AttributeSet wanted,
               PhysicalPlanner* planner) {
  const TableColumns& table = scan.table;
  std::vector<ExpressionPtr> keys;
  for (const size_t key : table.table->IdentifyingColumns()) {
    const Column& column = table.table->columns[key];
    wanted.Add(table.first + key);
    keys.push_back(MakeColumnRef(column.type, table.first + key, column.name));
  }
  std::vector<Step> steps;
  steps.reserve(path.branches.size());
  for (const Conditions& branch : path.branches)
    steps.push_back(planner->Scan(scan, branch, {.attributes = wanted}, /*may_unite=*/false));
  Step all = AppendProbes(std::move(steps), PhysicalPlanner::LayoutOf(table, wanted, {}), planner);
  DistinctPlan distinct{.input = std::move(all.plan), .keys = planner->Lower(keys, all.layout)};
  return planner->MakeStep(std::move(distinct), std::move(all.layout), path.rows);
}

// Precondition: each call is min() or max() of a column, or of the expression of an index. Each
// probe tests the conditions again, so they neither wait nor are volatile.
std::optional<Step> ProbeExtremes(const logical::Aggregation& node, PhysicalPlanner* planner) {
  // Every probe reads the columns of an expression, which could give any value for nulls.
  AttributeSet in_expressions;
  for (const logical::Aggregation::Call& call : node.calls) {
    for (const ExpressionPtr& argument : call.plan.arguments) {
      if (As<ColumnRef>(argument) == nullptr) AddAttributes(*argument, &in_expressions);
    }
  }
  if (!node.groups.empty() || (node.calls.size() < 2 && in_expressions.empty()) ||
      !planner->Allows(PlanRewrite::kExtremes))
    return std::nullopt;
  const auto* const filter = logical::As<logical::Join>(node.input);
  if (filter != nullptr && filter->inputs.size() != 1) return std::nullopt;
  const auto* const scan =
      logical::As<logical::Scan>(filter != nullptr ? filter->inputs[0] : node.input);
  if (scan == nullptr || scan->table.table->indexes.empty() || scan->lock != RowLock::kPlain)
    return std::nullopt;
  AccessRequest whole{.table = scan->table, .wanted = in_expressions};
  if (filter != nullptr) whole.conditions = filter->conditions;
  if (AnyWaits(whole.conditions) || std::ranges::any_of(whole.conditions, IsVolatile))
    return std::nullopt;
  std::vector<AccessRequest> probes;
  AttributeSet read;
  double cost = 0;
  for (const logical::Aggregation::Call& call : node.calls) {
    std::optional<AccessRequest> probe = ProbeFor(call.plan, whole);
    if (!probe) return std::nullopt;
    const AccessPath path = ChooseAccess(*probe);
    if (!path.ordering.Satisfies(probe->order)) return std::nullopt;
    cost += kLookupCost + path.cost;
    read.AddAll(probe->wanted);
    probes.push_back(*std::move(probe));
  }
  whole.wanted = read;
  if (cost >= ChooseAccess(whole).cost) return std::nullopt;
  std::vector<Step> steps;
  steps.reserve(probes.size());
  for (const AccessRequest& probe : probes) {
    steps.push_back(planner->Scan(*scan, probe.conditions,
                                  {.attributes = probe.wanted,
                                   .order = probe.order,
                                   .rows = 1,
                                   .first = MakeConstant(kBigintType, Datum(int64_t{1}))}));
  }
  return AppendProbes(std::move(steps), PhysicalPlanner::LayoutOf(scan->table, read, {}), planner);
}

}  // namespace sql
