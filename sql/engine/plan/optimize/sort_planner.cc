// Plans ORDER BY. An index may give the whole order, or that of the first keys.
#include "sql/engine/plan/optimize/sort_planner.h"

#include <algorithm>
#include <cmath>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "sql/engine/expression/evaluate.h"
#include "sql/engine/plan/estimates/estimates.h"
#include "sql/engine/plan/optimize/decided_choices.h"
#include "sql/engine/plan/optimize/physical_planner.h"
#include "sql/engine/plan/trees/logical_parts.h"

namespace sql {
namespace {

// Returns the step that makes the attribute, or null if an outer join lies between. A grouping
// counts as the maker of its keys.
const logical::Relation* ProducerOf(const logical::RelationPtr& rows, Attribute attribute) {
  if (!rows->attributes.Has(attribute)) return nullptr;
  if (logical::As<logical::SetOperation>(rows) != nullptr ||
      logical::As<logical::Aggregation>(rows) != nullptr)
    return rows.get();
  if (const auto* const join = logical::As<logical::PairJoin>(rows)) {
    const JoinKind nullable =
        join->left->attributes.Has(attribute) ? JoinKind::kRight : JoinKind::kLeft;
    if (join->kind == nullable || join->kind == JoinKind::kFull) return nullptr;
  }
  const logical::RelationPtr* source = nullptr;
  const auto find = [&](logical::RelationPtr* input) {
    if ((*input)->attributes.Has(attribute)) source = input;
  };
  logical::VisitParts(&rows->node, find, [](ExpressionPtr*) {});
  return source != nullptr ? ProducerOf(*source, attribute) : rows.get();
}

template <typename Node>
const Node* ProducerAs(const logical::RelationPtr& rows, Attribute attribute) {
  const logical::Relation* const producer = ProducerOf(rows, attribute);
  return producer != nullptr ? std::get_if<Node>(&producer->node) : nullptr;
}

// Returns the columns for as many of the first keys as have one.
std::vector<OrderColumn> LeadingColumnsOf(const std::vector<SortKey>& keys,
                                          const logical::RelationPtr& rows, bool by_expressions) {
  std::vector<OrderColumn> columns;
  for (const SortKey& key : keys) {
    std::optional<Attribute> attribute;
    if (by_expressions) attribute = HiddenColumnFor(key.expression, rows);
    const ColumnRef* const column = As<ColumnRef>(key.expression);
    if (!attribute && column == nullptr) break;
    columns.push_back({.attribute = attribute ? *attribute : column->slot, .order = key.order});
  }
  return columns;
}

bool MayComeFromIndex(const logical::RelationPtr& rows, Attribute attribute) {
  if (ProducerAs<logical::SetOperation>(rows, attribute) != nullptr) return true;
  if (const auto* const groups = ProducerAs<logical::Aggregation>(rows, attribute))
    return MayComeFromIndex(groups->input, attribute);
  const auto* const scan = ProducerAs<logical::Scan>(rows, attribute);
  return scan != nullptr && IsInOrderedIndex(scan->table, attribute - scan->table.first);
}

// Drops the keys that the parameters make constant, as in ORDER BY CASE WHEN $1 THEN a END, b.
std::vector<SortKey> DecidedKeys(std::vector<SortKey> keys, Premises* premises) {
  for (SortKey& key : keys) {
    if (IsLeaf(*key.expression)) continue;
    const ExpressionPtr decided = WithDecidedChoices(key.expression, premises);
    const bool chooses = As<CaseExpression>(decided) != nullptr || decided != key.expression;
    if (chooses) key.expression = Fold(decided);
  }
  std::erase_if(keys, [](const SortKey& key) { return IsConstant(key.expression); });
  return keys;
}

}  // namespace

std::optional<Attribute> HiddenColumnFor(const ExpressionPtr& value,
                                         const logical::RelationPtr& rows) {
  std::optional<Attribute> read;
  AttributesOf(*value).ForEach([&read](Attribute attribute) { read = attribute; });
  if (!read) return std::nullopt;
  if (As<ColumnRef>(value) == nullptr) {
    const auto* const scan = ProducerAs<logical::Scan>(rows, *read);
    return scan != nullptr ? IndexedValueOf(scan->table, *value) : std::nullopt;
  }
  // The select list, or a subquery, may have computed the key.
  const auto* const extend = ProducerAs<logical::Extend>(rows, *read);
  if (extend == nullptr) return std::nullopt;
  const auto column = std::ranges::find(extend->columns, *read, &logical::Computed::attribute);
  if (column->value->type != value->type) return std::nullopt;
  return HiddenColumnFor(column->value, extend->input);
}

// Precondition of skipping the sort: each key is a column, or the expression of an index. A key
// under another collation is a call.
Step PhysicalPlanner::BuildNode(const logical::Sort& node, const Wanted& wanted) {
  std::vector<SortKey> keys = DecidedKeys(node.keys, binding_.estimator().premises());
  if (keys.empty()) return Build(*node.input, wanted);
  if (std::optional<Step> nearest = SortNearest(*node.input, keys, wanted))
    return *std::move(nearest);
  std::vector<OrderColumn> leading;
  if (Allows(PlanRewrite::kSkipSort))
    leading = LeadingColumnsOf(keys, node.input, Allows(PlanRewrite::kExpressionIndexes));
  Wanted below{.attributes = wanted.attributes};
  for (const SortKey& key : keys) AddAttributes(*key.expression, &below.attributes);
  if (leading.size() == keys.size()) below.order = leading;
  const Ordering ordering{.columns = below.order};
  // The parent's row limit applies here only if this sort satisfies the parent's order.
  const bool same = ordering.Satisfies(wanted.order);
  const ExpressionPtr first = same ? wanted.first : nullptr;
  if (!below.order.empty() && same) {
    below.rows = wanted.rows;
    below.first = first;
  }
  Step input = Build(*node.input, below);
  if (!below.order.empty() && input.ordering.Satisfies(below.order)) return input;
  const double rows = first == nullptr ? input.plan->rows : std::min(input.plan->rows, wanted.rows);
  SortPlan sort{.input = nullptr, .keys = {}, .limit = Lower(first, {})};
  if (same && std::isfinite(wanted.rows)) {
    leading.resize(std::min(leading.size(), keys.size() - 1));
    sort.presorted = Presort(node, {below.attributes, std::move(leading), wanted.rows}, &input);
  }
  sort.keys = LowerOn(std::move(keys), &input);
  sort.input = std::move(input.plan);
  return MakeStep(std::move(sort), std::move(input.layout), rows, ordering);
}

// Precondition: nothing has effects, because the rows beyond the last tie are never read.
size_t PhysicalPlanner::Presort(const logical::Sort& node, Wanted wanted, Step* input) {
  // Each try plans the input again, with all the sorts within it.
  constexpr int kTriesMax = 16;
  if (!Allows(PlanRewrite::kSortTies)) return 0;
  std::vector<OrderColumn>& order = wanted.order;
  const auto is_indexed = [&node](const OrderColumn& column) {
    return MayComeFromIndex(node.input, column.attribute);
  };
  order.erase(std::ranges::find_if_not(order, is_indexed), order.end());
  if (order.empty() || std::ranges::any_of(node.keys, HasEffects, &SortKey::expression) ||
      logical::AnyExpression(node.input, HasEffects)) {
    return 0;
  }
  Estimator& estimator = binding_.estimator();
  estimator.NoteChoice();
  const double all = input->plan->rows;
  for (const double limit = wanted.rows; !order.empty(); order.pop_back()) {
    std::vector<ExpressionPtr> columns;
    columns.reserve(order.size());
    for (const OrderColumn& column : order) columns.push_back(binding_.Ref(column.attribute));
    wanted.rows = limit + all / estimator.GroupsOf(columns, all).value_or(1 / kEqualSelectivity);
    if (2 * wanted.rows > all || ++presort_tries_ > kTriesMax) return 0;
    Step sorted = Build(*node.input, wanted);
    // If the conditions fix these columns, all rows are ties.
    if (!sorted.ordering.Satisfies(order) ||
        sorted.ordering.constants.HasAll(AttributesOf(columns))) {
      continue;
    }
    *input = std::move(sorted);
    return order.size();
  }
  return 0;
}

}  // namespace sql
