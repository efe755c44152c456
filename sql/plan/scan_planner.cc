// Plans table scans and subqueries.
#include <algorithm>
#include <utility>

#include "sql/plan/estimates.h"
#include "sql/plan/physical_planner.h"

namespace sql {

// --- Tables ---

Layout PhysicalPlanner::LayoutOf(const TableColumns& table, const AttributeSet& wanted,
                                 const std::vector<ExpressionPtr>& filter) {
  AttributeSet read = wanted;
  for (const ExpressionPtr& condition : filter) AddAttributes(*condition, &read);
  Layout layout;
  for (size_t i = 0; i < table.table->columns.size(); ++i) {
    if (read.Has(table.first + i)) layout.push_back(table.first + i);
  }
  return layout;
}

ScanPlan PhysicalPlanner::MakeScan(const logical::Scan& scan, const AccessPath& path,
                                   const Layout& layout, const Layout& outer) {
  ScanPlan plan{.table = scan.table.table,
                .index = path.index,
                .columns = {},
                .spans = {},
                .backward = path.backward,
                .lock = scan.lock};
  plan.columns.reserve(layout.size());
  for (const Attribute attribute : layout) plan.columns.push_back(attribute - scan.table.first);
  plan.spans.reserve(path.spans.size());
  const auto lower = [&](const std::optional<KeySpan::Bound>& bound) {
    std::optional<KeySpan::Bound> lowered = bound;
    if (bound.has_value()) lowered->value = Lower(bound->value, outer);
    return lowered;
  };
  for (const KeySpan& span : path.spans) {
    plan.spans.push_back({.prefix = Lower(span.prefix, outer),
                          .arrays = span.arrays,
                          .low = lower(span.low),
                          .high = lower(span.high)});
  }
  if (!path.filter.empty()) plan.filter = MakeAnd(Lower(path.filter, layout));
  return plan;
}

Step PhysicalPlanner::Scan(const logical::Scan& scan, std::vector<ExpressionPtr> conditions,
                           const Wanted& wanted) {
  const TableColumns& table = scan.table;
  if (table.table->kind == Table::Kind::kSystemView) {
    Layout layout = LayoutOf(table, wanted.attributes, conditions);
    SystemViewPlan view{.view = table.table, .columns = {}};
    for (const Attribute attribute : layout) view.columns.push_back(attribute - table.first);
    return Filter(MakeStep(std::move(view), std::move(layout), table.rows), conditions);
  }
  AccessPath path = ChooseAccess({.table = table,
                                  .conditions = std::move(conditions),
                                  .wanted = wanted.attributes,
                                  .order = wanted.order,
                                  .rows_wanted = wanted.rows});
  Layout layout = LayoutOf(table, wanted.attributes, path.filter);
  ScanPlan plan = MakeScan(scan, path, layout, {});
  const bool is_long = path.covering && path.entries >= kManyEntries;
  plan.filter_at_shards = is_long && plan.filter != nullptr && scan.lock == RowLock::kShared &&
                          2 * path.rows <= path.entries;
  double rows = path.rows;
  if (path.ordering.Satisfies(wanted.order)) {
    rows = std::min(rows, wanted.rows);
    plan.limit = Lower(wanted.first, {});
  }
  Step step = MakeStep(std::move(plan), std::move(layout), rows, std::move(path.ordering));
  step.long_scan = is_long;
  return step;
}

// --- Subqueries ---

PhysicalPlanner::Arguments PhysicalPlanner::ArgumentsOf(const Frame& frame, const Layout& layout) {
  Arguments arguments;
  for (const auto& [attribute, variable] : frame.variables) {
    arguments.push_back({.variable = variable, .value = Lower(binding_.Ref(attribute), layout)});
  }
  return arguments;
}

Step PhysicalPlanner::Apply(Step input, const logical::Subquery& subquery) {
  Frame frame{.around = frame_};
  frame_ = &frame;
  Wanted wanted;
  std::vector<Query::Column> columns;
  if (subquery.value != nullptr) {
    AddAttributes(*subquery.value, &wanted.attributes);
    columns.push_back({.name = binding_.Info(subquery.result).name, .value = subquery.value});
  }
  if (subquery.kind == SubqueryPlan::Kind::kExists) wanted.rows = 1;
  Step query = Build(*subquery.query, wanted);
  if (subquery.value != nullptr) query = Project(std::move(query), columns);
  frame_ = frame.around;

  const double rows = input.plan->rows;
  SubqueryPlan plan{.kind = subquery.kind,
                    .input = std::move(input.plan),
                    .subquery = std::move(query.plan),
                    .arguments = ArgumentsOf(frame, input.layout)};
  input.layout.push_back(subquery.result);
  return MakeStep(std::move(plan), std::move(input.layout), rows, std::move(input.ordering));
}

Step PhysicalPlanner::BuildNode(const logical::Apply& node, const Wanted& wanted) {
  if (!wanted.attributes.Has(node.subquery.result)) return Build(*node.input, wanted);
  Wanted below = wanted;
  const auto ours = [&](const OrderColumn& column) {
    return column.attribute == node.subquery.result;
  };
  if (std::any_of(wanted.order.begin(), wanted.order.end(), ours))
    below = {.attributes = wanted.attributes};
  below.attributes.AddAll(OuterAttributesOf(node.subquery));
  return Apply(Build(*node.input, below), node.subquery);
}

Step PhysicalPlanner::LateralJoin(JoinKind kind, Step left, const logical::Relation& right,
                                  const std::vector<ExpressionPtr>& conditions,
                                  const AttributeSet& wanted) {
  Frame frame{.around = frame_};
  frame_ = &frame;
  Wanted inside{.attributes = wanted};
  for (const ExpressionPtr& condition : conditions) AddAttributes(*condition, &inside.attributes);
  Step query = Build(right, inside);
  frame_ = frame.around;

  const double rows = left.plan->rows * query.plan->rows;
  LateralJoinPlan plan{.kind = kind,
                       .input = std::move(left.plan),
                       .subquery = std::move(query.plan),
                       .arguments = ArgumentsOf(frame, left.layout)};
  Layout layout = std::move(left.layout);
  layout.insert(layout.end(), query.layout.begin(), query.layout.end());
  if (!conditions.empty()) plan.condition = MakeAnd(Lower(conditions, layout));
  left.ordering.total = false;
  return MakeStep(std::move(plan), std::move(layout), rows, std::move(left.ordering));
}

}  // namespace sql
