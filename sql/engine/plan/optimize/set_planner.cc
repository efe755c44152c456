// Plans UNION ALL, INTERSECT and EXCEPT.
#include <algorithm>
#include <cmath>
#include <cstddef>
#include <iterator>
#include <optional>
#include <utility>
#include <vector>

#include "sql/engine/plan/conditions/conditions.h"
#include "sql/engine/plan/conditions/term_order.h"
#include "sql/engine/plan/optimize/physical_planner.h"
#include "sql/engine/plan/trees/logical_parts.h"

namespace sql {
namespace {

// A merge holds a batch of each input. With more inputs and no limit, a sort is better.
constexpr size_t kMergedInputsMax = 32;

// Returns the conditions that decide whether an input of a union is read at all, such as
// `kind = $1` where each input has a constant for its kind. Precondition: they read no row of the
// input, and are harmless or read no row at all. The input has no volatile step.
Conditions GatesOfInput(const logical::RelationPtr& input) {
  const auto* const filter = logical::As<logical::Join>(input);
  if (filter == nullptr) return {};
  Conditions gates;
  std::ranges::copy_if(filter->conditions, std::back_inserter(gates), [&](const auto& term) {
    const AttributeSet read = AttributesOf(*term);
    return read.empty() || (!read.HasAnyOf(input->attributes) && IsHarmless(term));
  });
  return gates.empty() || logical::HasVolatileStep(input) ? Conditions() : gates;
}

bool IsVolatileInput(const logical::SetOperation::Input& input) {
  return std::ranges::any_of(input.values, IsVolatile) || logical::HasVolatileStep(input.relation);
}

}  // namespace

Step PhysicalPlanner::BuildBranch(const logical::SetOperation& node, size_t branch,
                                  const Layout& layout, const Wanted& wanted) {
  const logical::RelationPtr& relation = node.inputs[branch].relation;
  const std::vector<logical::Computed> values = logical::ColumnsOfInput(node, branch);
  const auto order = OrderBefore(wanted.order, values, relation->attributes);
  Wanted below;
  if (order)
    below = {.attributes = {}, .order = *order, .rows = wanted.rows, .first = wanted.first};
  std::vector<Query::Column> columns;
  for (const logical::Computed& value : values) {
    if (columns.size() == layout.size() || layout[columns.size()] != value.attribute) continue;
    const bool needed = !IsUnused(value.attribute, wanted) || HasEffects(value.value);
    columns.push_back({{}, needed ? value.value : MakeConstant(value.value->type, Datum())});
    AddAttributes(*columns.back().value, &below.attributes);
  }
  Step step = Build(*relation, below);
  const bool ordered = order && step.ordering.Satisfies(*order);
  if (Allows(PlanRewrite::kOneTimeFilters)) step = Gated(std::move(step), GatesOfInput(relation));
  return {.plan = Project(std::move(step), columns).plan,
          .layout = layout,
          .ordering = {.columns = ordered ? wanted.order : std::vector<OrderColumn>()}};
}

// If an input has the wanted order, the others are sorted, and all are merged.
//
// Precondition of a merge: no input is volatile, because the merge may not read it to its end.
Step PhysicalPlanner::BuildUnion(const logical::SetOperation& node, const Wanted& above) {
  Layout layout;
  for (size_t i = 0; i < node.columns.size(); ++i) {
    const auto has_effects = [i](const auto& input) { return HasEffects(input.values[i]); };
    if (!IsUnused(node.columns[i], above) || std::ranges::any_of(node.inputs, has_effects))
      layout.push_back(node.columns[i]);
  }
  const auto is_output = [&layout](const OrderColumn& column) {
    return std::ranges::count(layout, column.attribute) > 0;
  };
  const bool may_merge = !above.order.empty() && Allows(PlanRewrite::kMergeUnions) &&
                         std::ranges::all_of(above.order, is_output) &&
                         (std::isfinite(above.rows) || node.inputs.size() <= kMergedInputsMax) &&
                         std::ranges::none_of(node.inputs, IsVolatileInput);
  const Wanted wanted =
      may_merge || above.order.empty() ? above : Wanted{.attributes = above.attributes};
  std::vector<Step> branches;
  branches.reserve(node.inputs.size());
  double ordered = 0;
  double unordered = 0;
  for (size_t i = 0; i < node.inputs.size(); ++i) {
    const Step& branch = branches.emplace_back(BuildBranch(node, i, layout, wanted));
    (branch.ordering.columns.empty() ? unordered : ordered) += branch.plan->rows;
  }
  // Without a limit, the reader may have a better way than to sort most of the rows.
  const bool merges = ordered > 0 && (std::isfinite(wanted.rows) || ordered >= unordered);
  AppendPlan append;
  Ordering ordering;
  if (merges) ordering.columns = wanted.order;
  for (const OrderColumn& column : ordering.columns)
    append.order.push_back({Lower(binding_.Ref(column.attribute), layout), column.order});
  double rows = 0;
  for (Step& branch : branches) {
    if (merges && branch.ordering.columns.empty()) {
      SortPlan sort{.input = branch.plan, .keys = append.order, .limit = Lower(wanted.first, {})};
      branch = MakeStep(std::move(sort), layout, std::min(branch.plan->rows, wanted.rows));
    }
    rows += branch.plan->rows;
    append.inputs.push_back(branch.plan);
  }
  return MakeStep(std::move(append), std::move(layout), rows, std::move(ordering));
}

Step PhysicalPlanner::BuildNode(const logical::SetOperation& node, const Wanted& wanted) {
  if (node.kind == logical::SetOperation::Kind::kUnionAll) return BuildUnion(node, wanted);
  SetOperationPlan operation{.left = BuildInput(node.inputs[0]),
                             .right = BuildInput(node.inputs[1]),
                             .except = node.kind == logical::SetOperation::Kind::kExcept,
                             .all = node.all};
  const double rows = (operation.left->rows + operation.right->rows) / 2;
  return MakeStep(std::move(operation), node.columns, rows);
}

}  // namespace sql
