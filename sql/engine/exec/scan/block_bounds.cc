#include "sql/engine/exec/scan/block_bounds.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "sql/engine/expression/function.h"
#include "sql/engine/plan/conditions/conditions.h"
#include "sql/engine/plan/conditions/term_order.h"
#include "sql/engine/types/numbers/decimal.h"

namespace sql {
namespace {

int SignOfDifference(int64_t a, int64_t b) { return a < b ? -1 : static_cast<int>(a > b); }

// Compares the least and the greatest value of a column with `value`, if their bounds are known.
std::optional<std::pair<int, int>> CompareBounds(const ColumnShape& shape, const Datum& value) {
  using Kind = ColumnShape::Kind;
  if (shape.kind == Kind::kScaled && value.kind() == Datum::Kind::kDecimal) {
    const auto compare = [&](int64_t bound) {
      return Decimal::Compare(Decimal::FromScaled(bound, shape.scale), value.decimal());
    };
    return std::pair(compare(shape.min), compare(shape.max));
  }
  int64_t number = 0;
  if (shape.kind == Kind::kIntegers && value.kind() == Datum::Kind::kInteger) {
    number = value.integer();
  } else if (shape.kind == Kind::kBooleans && value.kind() == Datum::Kind::kBoolean) {
    number = value.boolean() ? 1 : 0;
  } else {
    return std::nullopt;
  }
  return std::pair(SignOfDifference(shape.min, number), SignOfDifference(shape.max, number));
}

// Whether `column comparison value` may hold, or else `value comparison column`.
bool MayCompare(const ColumnShape& shape, const Function& function, const Datum& value,
                bool column_first = true) {
  if (function.comparison == Comparison::kNone || !function.strict) return true;
  if (value.is_null() || !shape.may_have_values) return false;
  const std::optional<std::pair<int, int>> orders = CompareBounds(shape, value);
  if (!orders) return true;
  const auto satisfies = [&](int order) {
    return Satisfies(function.comparison, column_first ? order : -order);
  };
  const auto [least, greatest] = *orders;
  return satisfies(least) || satisfies(greatest) || (least < 0 && greatest > 0 && satisfies(0));
}

struct BoundsOfNode {
  ShapeOfSlot shapes;

  std::optional<ColumnShape> Shape(const ExpressionPtr& expression) const {
    const auto* const column = As<ColumnRef>(expression);
    return column != nullptr ? std::optional(shapes(column->slot)) : std::nullopt;
  }
  bool MayHold(const ExpressionPtr& term) const { return std::visit(*this, term->node); }

  bool operator()(const AndExpression& node) const {
    return std::ranges::all_of(node.terms, [this](const auto& term) { return MayHold(term); });
  }
  bool operator()(const OrExpression& node) const {
    return std::ranges::any_of(node.terms, [this](const auto& term) { return MayHold(term); });
  }
  bool operator()(const ColumnRef& node) const {
    const ColumnShape shape = shapes(node.slot);
    return shape.may_have_values && (shape.kind != ColumnShape::Kind::kBooleans || shape.max > 0);
  }
  bool operator()(const IsNullExpression& node) const {
    const std::optional<ColumnShape> shape = Shape(node.operand);
    return !shape || shape->may_have_nulls;
  }
  bool operator()(const NotExpression& node) const {
    const auto* const test = As<IsNullExpression>(node.term);
    const std::optional<ColumnShape> shape = Shape(test != nullptr ? test->operand : node.term);
    if (!shape) return true;
    return shape->may_have_values &&
           (test != nullptr || shape->kind != ColumnShape::Kind::kBooleans || shape->min < 1);
  }
  bool operator()(const Call& node) const {
    if (node.function->comparison == Comparison::kNone || node.arguments.size() != 2) return true;
    const bool column_first = As<Constant>(node.arguments[1]) != nullptr;
    const auto* const constant = As<Constant>(node.arguments[column_first ? 1 : 0]);
    if (constant == nullptr) return true;
    const std::optional<ColumnShape> shape = Shape(node.arguments[column_first ? 0 : 1]);
    return !shape || MayCompare(*shape, *node.function, constant->value, column_first);
  }
  bool operator()(const InExpression& node) const {
    const std::optional<ColumnShape> shape = Shape(node.operand);
    return !shape || std::ranges::any_of(node.values, [&](const ExpressionPtr& value) {
      const auto* const constant = As<Constant>(value);
      return constant == nullptr || MayCompare(*shape, *node.equal, constant->value);
    });
  }
  bool operator()(const ArrayComparisonExpression& node) const {
    const auto* const array = As<Constant>(node.array);
    if (node.all || array == nullptr || array->value.kind() != Datum::Kind::kArray) return true;
    const std::optional<ColumnShape> shape = Shape(node.operand);
    return !shape || std::ranges::any_of(array->value.array().elements, [&](const Datum& value) {
      return MayCompare(*shape, *node.function, value);
    });
  }
  template <typename Other>
  bool operator()(const Other&) const {
    return true;
  }
};

}  // namespace

std::vector<ExpressionPtr> TermsForBounds(const ExpressionPtr& filter) {
  if (filter == nullptr) return {};
  Conditions terms = TermsOf(filter);
  terms.erase(std::ranges::find_if_not(terms, IsHarmless), terms.end());
  return terms;
}

bool MayHoldInBlock(const Expression& term, ShapeOfSlot shapes) {
  return std::visit(BoundsOfNode{shapes}, term.node);
}

bool MayJoinInBlock(const JoinFilter& filter, const ColumnShape& shape) {
  if (shape.kind != ColumnShape::Kind::kIntegers) return true;
  if (shape.may_have_nulls && filter.MayContain(Datum())) return true;
  return shape.may_have_values && shape.min <= filter.max && filter.min <= shape.max;
}

bool MayReachInBlock(const SortColumn& column, const Datum& last, const ColumnShape& shape) {
  const SortOrder order = column.order;
  if (shape.may_have_nulls && (order.nulls_first || last.is_null())) return true;
  if (!shape.may_have_values) return false;
  if (last.is_null()) return !order.nulls_first;
  const std::optional<std::pair<int, int>> orders = CompareBounds(shape, last);
  return !orders || (order.descending ? orders->second >= 0 : orders->first <= 0);
}

}  // namespace sql
