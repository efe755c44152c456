#include "sql/engine/plan/optimize/physical_planner.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/expression/functions/containers/records.h"
#include "sql/engine/plan/estimates/estimates.h"
#include "sql/engine/types/internal_error.h"

namespace sql {
namespace {

// Returns the input requirements of a step that consumes all rows.
Wanted AllRows(const AttributeSet& attributes) { return {.attributes = attributes}; }

// Whether the expression is the literal NULL, possibly inside casts.
bool IsWrittenNull(const ExpressionPtr& expression) {
  if (IsConstant(expression)) return IsNullConstant(expression);
  const Call* const call = As<Call>(expression);
  return call != nullptr && call->function->is_cast && call->function->strict &&
         IsWrittenNull(call->arguments[0]);
}

// Null stands for no limit. The step that has a negative count reports that itself.
std::optional<int64_t> SumOfCounts(const Datum& count, const Datum& offset) {
  const int64_t skipped = offset.is_null() ? 0 : offset.integer();
  int64_t rows = 0;
  if (count.is_null() || skipped < 0 || count.integer() < 0 ||
      __builtin_add_overflow(count.integer(), skipped, &rows))
    return std::nullopt;
  return rows;
}

}  // namespace

// --- Expressions ---

ExpressionPtr PhysicalPlanner::VariableFor(Attribute attribute, const Type& type) {
  if (frame_ == nullptr) {
    if (mistake_.ok()) {
      mistake_ = InternalError(absl::StrCat("the planner has lost column \"",
                                            std::string(binding_.Info(attribute).name), "\""));
    }
    return MakeConstant(type, Datum());
  }
  for (const auto& [known, variable] : frame_->variables) {
    if (known == attribute) return MakeExpression(type, VariableRef{variable});
  }
  frame_->variables.emplace_back(attribute, binding_.AddVariable());
  return MakeExpression(type, VariableRef{frame_->variables.back().second});
}

ExpressionPtr PhysicalPlanner::Lower(const ExpressionPtr& expression, const Layout& layout) {
  if (expression == nullptr) return nullptr;
  return Rewrite(expression, [&](const ExpressionPtr& part) -> ExpressionPtr {
    // As in PostgreSQL, x * NULL does not evaluate x, which might fail.
    if (const Call* const call = As<Call>(part);
        call != nullptr && call->function->strict &&
        std::any_of(call->arguments.begin(), call->arguments.end(), IsWrittenNull))
      return MakeConstant(part->type, Datum());
    if (const auto* const subquery = As<SubqueryExpression>(part)) {
      SubqueryExpression lowered = *subquery;
      lowered.arguments = Lower(subquery->arguments, layout);
      lowered.plan = SubplanOf(*subquery);
      return MakeExpression(part->type, std::move(lowered));
    }
    const ColumnRef* const column = As<ColumnRef>(part);
    if (column == nullptr) return nullptr;
    const auto place = std::find(layout.begin(), layout.end(), column->slot);
    if (place == layout.end()) return VariableFor(column->slot, part->type);
    const size_t slot = static_cast<size_t>(place - layout.begin());
    if (slot == column->slot) return part;
    return MakeExpression(part->type, ColumnRef{slot, column->name, column->range});
  });
}

std::vector<ExpressionPtr> PhysicalPlanner::Lower(const std::vector<ExpressionPtr>& expressions,
                                                  const Layout& layout) {
  std::vector<ExpressionPtr> lowered;
  lowered.reserve(expressions.size());
  for (const ExpressionPtr& expression : expressions) lowered.push_back(Lower(expression, layout));
  return lowered;
}

std::vector<SortKey> PhysicalPlanner::Lower(const std::vector<SortKey>& keys,
                                            const Layout& layout) {
  std::vector<SortKey> lowered;
  for (const SortKey& key : keys) lowered.push_back({Lower(key.expression, layout), key.order});
  return lowered;
}

ExpressionPtr PhysicalPlanner::Append(const ExpressionPtr& expression, Step* input) {
  ExpressionPtr lowered = Lower(expression, input->layout);
  // One step computes all values, so that it finishes a row before it begins the next.
  const auto* const last = std::get_if<ProjectPlan>(&input->plan->node);
  if (last == nullptr || !last->appends) {
    *input = MakeStep(ProjectPlan{.input = input->plan, .expressions = {}, .appends = true},
                      input->layout, input->plan->rows, input->ordering);
  }
  const Attribute attribute = binding_.Add("computed", expression->type);
  std::get<ProjectPlan>(input->plan->node).expressions.push_back(std::move(lowered));
  input->plan->output.push_back(OutputOf(attribute));
  input->layout.push_back(attribute);
  return binding_.Ref(attribute);
}

ExpressionPtr PhysicalPlanner::LowerOn(const ExpressionPtr& expression, Step* input,
                                       const ExpressionPtr& filter) {
  if (expression == nullptr || !Waits(*expression)) return Lower(expression, input->layout);
  const Type& type = expression->type;
  const ExpressionPtr value =
      filter == nullptr ? expression
                        : MakeExpression(type, CaseExpression{{{filter, expression}},
                                                              MakeConstant(type, Datum())});
  return Lower(Append(value, input), input->layout);
}

std::vector<ExpressionPtr> PhysicalPlanner::LowerOn(std::vector<ExpressionPtr> expressions,
                                                    Step* input, const ExpressionPtr& filter) {
  for (ExpressionPtr& expression : expressions) expression = LowerOn(expression, input, filter);
  return expressions;
}

std::vector<SortKey> PhysicalPlanner::LowerOn(std::vector<SortKey> keys, Step* input,
                                              const ExpressionPtr& filter) {
  for (SortKey& key : keys) key.expression = LowerOn(key.expression, input, filter);
  return keys;
}

// --- Steps ---

OutputColumn PhysicalPlanner::OutputOf(Attribute attribute) const {
  const AttributeInfo& info = binding_.Info(attribute);
  OutputColumn column{.name = std::string(info.name), .type = info.type};
  if (info.table != nullptr) {
    column.table = info.table->id;
    column.column_number = info.table->columns[info.column].id.value();
  }
  return column;
}

Step PhysicalPlanner::MakeStep(Plan::Node node, Layout layout, double rows, Ordering ordering) {
  auto plan = std::make_shared<Plan>();
  plan->node = std::move(node);
  plan->rows = rows;
  plan->step = binding_.AddStep();
  plan->output.reserve(layout.size());
  for (const Attribute attribute : layout) plan->output.push_back(OutputOf(attribute));
  return {.plan = std::move(plan), .layout = std::move(layout), .ordering = std::move(ordering)};
}

Step PhysicalPlanner::Abandon(const AttributeSet& attributes) {
  if (mistake_.ok()) mistake_ = runtime::InterruptReason();
  Layout layout;
  attributes.ForEach([&](Attribute attribute) { layout.push_back(attribute); });
  return MakeStep(ValuesPlan{}, std::move(layout), 1);
}

Step PhysicalPlanner::Build(const logical::Relation& relation, const Wanted& wanted) {
  if (runtime::Interrupted()) return Abandon(relation.attributes);
  return std::visit([&](const auto& node) { return BuildNode(node, wanted); }, relation.node);
}

Step PhysicalPlanner::Build(const Query& query) {
  Wanted wanted;
  for (const Query::Column& column : query.columns)
    AddAttributes(*column.value, &wanted.attributes);
  return Project(Build(*query.relation, wanted), query.columns);
}

Step PhysicalPlanner::BuildBelowEffects(const logical::RelationPtr& input, const Wanted& wanted) {
  if (wanted.order.empty() || logical::As<logical::Sort>(input) != nullptr)
    return Build(*input, wanted);
  Step step = Build(*input, AllRows(wanted.attributes));
  step.ordering = {};
  return step;
}

Step PhysicalPlanner::BuildWith(const logical::Relation& relation, const Layout& first_columns,
                                const AttributeSet& wanted) {
  Wanted all = AllRows(wanted);
  for (const Attribute attribute : first_columns) all.attributes.Add(attribute);
  return StartWith(Build(relation, all), first_columns);
}

Step PhysicalPlanner::StartWith(Step input, const Layout& first_columns) {
  if (input.layout.size() >= first_columns.size() &&
      std::equal(first_columns.begin(), first_columns.end(), input.layout.begin()))
    return input;
  Layout layout = first_columns;
  for (const Attribute attribute : input.layout) {
    if (std::find(layout.begin(), layout.end(), attribute) == layout.end())
      layout.push_back(attribute);
  }
  return WithLayout(std::move(input), std::move(layout));
}

Step PhysicalPlanner::WithLayout(Step input, Layout layout) {
  ProjectPlan project;
  for (const Attribute attribute : layout)
    project.expressions.push_back(Lower(binding_.Ref(attribute), input.layout));
  const double rows = input.plan->rows;
  project.input = std::move(input.plan);
  return MakeStep(std::move(project), std::move(layout), rows, std::move(input.ordering));
}

Step PhysicalPlanner::Project(Step input, const std::vector<Query::Column>& columns) {
  const bool as_it_is =
      std::equal(columns.begin(), columns.end(), input.layout.begin(), input.layout.end(),
                 [](const Query::Column& column, Attribute attribute) {
                   const ColumnRef* const ref = As<ColumnRef>(column.value);
                   return ref != nullptr && ref->slot == attribute;
                 });
  if (as_it_is) {
    input.plan->output = OutputOf(columns);
    return input;
  }
  ProjectPlan project;
  project.expressions.reserve(columns.size());
  for (const Query::Column& column : columns)
    project.expressions.push_back(Lower(column.value, input.layout));
  const double rows = input.plan->rows;
  project.input = std::move(input.plan);
  Step step = MakeStep(std::move(project), {}, rows);
  step.plan->output = OutputOf(columns);
  return step;
}

std::vector<OutputColumn> PhysicalPlanner::OutputOf(
    const std::vector<Query::Column>& columns) const {
  std::vector<OutputColumn> output;
  output.reserve(columns.size());
  for (const Query::Column& column : columns) {
    const ColumnRef* const ref = As<ColumnRef>(column.value);
    // A column that is cast to another type is no longer a column of its table.
    const bool plain = ref != nullptr && binding_.Info(ref->slot).type == column.value->type;
    output.push_back(plain ? OutputOf(ref->slot)
                           : OutputColumn{.name = {}, .type = column.value->type});
    output.back().name = std::string(column.name);
  }
  return output;
}

Step PhysicalPlanner::Filter(Step input, const std::vector<ExpressionPtr>& conditions) {
  if (conditions.empty()) return input;
  const double rows = input.plan->rows * binding_.estimator().ShareOf(conditions);
  FilterPlan filter{.input = std::move(input.plan),
                    .condition = MakeAnd(Lower(conditions, input.layout))};
  return MakeStep(std::move(filter), std::move(input.layout), std::max(rows, 1.0),
                  std::move(input.ordering));
}

Step PhysicalPlanner::Gated(Step rows, const std::vector<ExpressionPtr>& gates) {
  if (gates.empty()) return rows;
  const double count = rows.plan->rows;
  LateralJoinPlan gated{.input = Filter(MakeStep(ValuesPlan{.rows = {{}}}, {}, 1), gates).plan,
                        .subquery = std::move(rows.plan),
                        .arguments = {}};
  return MakeStep(std::move(gated), std::move(rows.layout), count, std::move(rows.ordering));
}

// --- Row sources ---

Step PhysicalPlanner::BuildNode(const logical::Values& node, const Wanted& wanted) {
  ValuesPlan values;
  if (node.repeats_outer_row) {
    Layout layout;
    std::vector<ExpressionPtr>& row = values.rows.emplace_back();
    for (const Attribute column : node.columns) {
      if (!wanted.attributes.Has(column)) continue;
      layout.push_back(column);
      row.push_back(Lower(binding_.Ref(column), {}));
    }
    return MakeStep(std::move(values), std::move(layout), 1);
  }
  values.rows.reserve(node.rows.size());
  for (const auto& row : node.rows) values.rows.push_back(Lower(row, {}));
  const double rows = static_cast<double>(node.rows.size());
  return MakeStep(std::move(values), node.columns, rows);
}

Step PhysicalPlanner::BuildNode(const logical::Scan& node, const Wanted& wanted) {
  return Scan(node, {}, wanted);
}

Step PhysicalPlanner::BuildNode(const logical::FunctionScan& node, const Wanted&) {
  constexpr double kFunctionRows = 100;
  FunctionScanPlan scan{.function = node.function,
                        .arguments = Lower(node.arguments, {}),
                        .with_ordinality = node.with_ordinality};
  return MakeStep(std::move(scan), node.columns, kFunctionRows);
}

Step PhysicalPlanner::BuildNode(const logical::Subquery& node, const Wanted&) {
  return Apply(MakeStep(ValuesPlan{.rows = {{}}}, {}, 1), node);
}

// --- Operators ---

Step PhysicalPlanner::BuildNode(const logical::Extend& node, const Wanted& wanted) {
  const bool has_effects = std::ranges::any_of(node.columns, HasEffects, &logical::Computed::value);
  const std::vector<logical::Computed> none;
  const auto order =
      OrderBefore(wanted.order, has_effects ? none : node.columns, node.input->attributes);
  Wanted below = order ? wanted : AllRows(wanted.attributes);
  if (order) below.order = *order;
  std::vector<const logical::Computed*> computed;
  for (const logical::Computed& column : node.columns) {
    if (IsUnused(column.attribute, wanted) && !HasEffects(column.value)) continue;
    computed.push_back(&column);
    AddAttributes(*column.value, &below.attributes);
  }
  Step input = has_effects ? BuildBelowEffects(node.input, below) : Build(*node.input, below);
  if (computed.empty()) return input;
  if (order && !input.ordering.Satisfies(wanted.order) && input.ordering.Satisfies(*order))
    input.ordering = {.columns = wanted.order};
  ProjectPlan project;
  Layout layout;
  for (const Attribute attribute : input.layout) {
    if (!wanted.attributes.Has(attribute)) continue;
    layout.push_back(attribute);
    project.expressions.push_back(Lower(binding_.Ref(attribute), input.layout));
  }
  for (const logical::Computed* column : computed) {
    layout.push_back(column->attribute);
    project.expressions.push_back(Lower(column->value, input.layout));
  }
  const double rows = input.plan->rows;
  project.input = std::move(input.plan);
  return MakeStep(std::move(project), std::move(layout), rows, std::move(input.ordering));
}

Step PhysicalPlanner::BuildNode(const logical::Distinct& node, const Wanted& wanted) {
  Wanted below = AllRows(wanted.attributes);
  below.order = wanted.order;
  if (std::isfinite(wanted.rows)) {
    const double all = binding_.estimator().RowsOf(*node.input);
    const double groups = binding_.estimator().GroupsOf(node.keys, all).value_or(1);
    if (wanted.rows < groups) below.rows = wanted.rows * all / groups;
  }
  for (const ExpressionPtr& key : node.keys) AddAttributes(*key, &below.attributes);
  Step input = Build(*node.input, below);
  const double guess = std::max(1.0, input.plan->rows / 2);
  const double rows = binding_.estimator().GroupsOf(node.keys, input.plan->rows).value_or(guess);
  std::vector<ExpressionPtr> keys = LowerOn(node.keys, &input);
  DistinctPlan distinct{.input = std::move(input.plan), .keys = std::move(keys)};
  return MakeStep(std::move(distinct), std::move(input.layout), rows, std::move(input.ordering));
}

// Returns LIMIT plus OFFSET, or null if the steps below cannot compute that.
ExpressionPtr PhysicalPlanner::FirstRows(const logical::Limit& limit) {
  // They would compute the counts a second time.
  const auto may_repeat = [](const ExpressionPtr& count) {
    return count != nullptr && !Waits(*count) && !IsVolatile(count);
  };
  if (!may_repeat(limit.count)) return nullptr;
  if (limit.offset == nullptr) return limit.count;
  if (!may_repeat(limit.offset)) return nullptr;
  const ExpressionPtr sum = Fold(
      InternalCall<SumOfCounts, false>("first_rows", kBigintType, {limit.count, limit.offset}));
  return IsNullConstant(sum) ? nullptr : sum;
}

Step PhysicalPlanner::BuildNode(const logical::Limit& node, const Wanted& wanted) {
  Wanted below = AllRows(wanted.attributes);
  below.first = FirstRows(node);
  if (below.first != nullptr) {
    below.rows = std::max(1.0, binding_.estimator().RowsAllowedBy(below.first));
  } else if (node.count != nullptr) {
    below.rows = kUnknownLimit;
  }
  // Precondition of an early limit: no step between drops rows. Each step checks that for itself.
  if (!node.ties.empty() || !Allows(PlanRewrite::kEarlyLimit)) below.first = nullptr;
  below.attributes.AddAll(AttributesOf(node.ties));
  // A security barrier holds back only conditions.
  Step input = Build(*node.input, node.barrier ? wanted : below);
  std::vector<ExpressionPtr> ties = LowerOn(node.ties, &input);
  const double rows = std::min(input.plan->rows, below.rows);
  LimitPlan limit{.input = std::move(input.plan),
                  .count = Lower(node.count, {}),
                  .offset = Lower(node.offset, {}),
                  .ties = std::move(ties)};
  return MakeStep(std::move(limit), std::move(input.layout), rows, std::move(input.ordering));
}

PlanPtr PhysicalPlanner::BuildInput(const logical::SetOperation::Input& input) {
  Wanted wanted;
  std::vector<Query::Column> columns;
  for (const ExpressionPtr& value : input.values) {
    AddAttributes(*value, &wanted.attributes);
    columns.push_back({.name = {}, .value = value});
  }
  return Project(Build(*input.relation, wanted), columns).plan;
}

Step PhysicalPlanner::BuildNode(const logical::Recursion& node, const Wanted&) {
  RecursionPlan recursion{.first = BuildInput(node.first),
                          .next = BuildInput(node.next),
                          .distinct = node.distinct,
                          .table = node.table};
  const double rows = recursion.first->rows + recursion.next->rows;
  return MakeStep(std::move(recursion), node.columns, rows);
}

Step PhysicalPlanner::BuildNode(const logical::WorkingTable& node, const Wanted&) {
  if (!node.materialized) return MakeStep(WorkingTablePlan{node.table}, node.columns, node.rows);
  return MakeStep(CommonTablePlan{node.table, node.query}, node.columns, node.rows);
}

Step PhysicalPlanner::BuildNode(const logical::With& node, const Wanted& wanted) {
  Step input = Build(*node.input, wanted);
  WithPlan with{.input = input.plan, .queries = {}};
  for (const logical::With::Query& query : node.queries)
    with.queries.push_back({query.table, BuildInput(query.rows)});
  return MakeStep(std::move(with), std::move(input.layout), input.plan->rows,
                  std::move(input.ordering));
}

}  // namespace sql
