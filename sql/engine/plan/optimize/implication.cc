#include "sql/engine/plan/optimize/implication.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "sql/engine/plan/conditions/conditions.h"
#include "sql/engine/plan/conditions/spellings.h"
#include "sql/engine/plan/key_tests.h"

namespace sql {

namespace {

// `operand comparison value` for at least one of the non-null `values`.
struct ConstantTest {
  ExpressionPtr operand;
  Comparison comparison = Comparison::kEqual;
  Type type = kBooleanType;
  std::vector<ExpressionPtr> values = {};  // They are read only if the operands match.
};

bool IsConstantOrParameter(const ExpressionPtr& value) {
  return IsConstant(value) || ReadsOnlyParameters(*value);
}

std::optional<ConstantTest> TestAgainst(ConstantTest test,
                                        const std::vector<ExpressionPtr>& values) {
  for (const ExpressionPtr& value : values) {
    if (!IsConstantOrParameter(value) || IsNullConstant(value)) return std::nullopt;
    test.values.push_back(value);
  }
  return test;
}

std::optional<ConstantTest> AsConstantTest(const ExpressionPtr& condition) {
  if (const auto* in = As<InExpression>(condition))
    return TestAgainst({.operand = in->operand, .type = in->equal->arguments[0]}, in->values);
  if (const auto* any = As<ArrayComparisonExpression>(condition)) {
    const Comparison comparison = any->function->comparison;
    const auto elements =
        any->all || comparison == Comparison::kNone ? std::nullopt : ElementsOf(any->array);
    if (elements && !elements->empty()) {
      return TestAgainst(
          {.operand = any->operand, .comparison = comparison, .type = any->function->arguments[0]},
          *elements);
    }
  }
  const Call* const call = As<Call>(condition);
  if (call != nullptr && call->function->comparison != Comparison::kNone) {
    const size_t side = IsConstantOrParameter(call->arguments[0]) ? 1 : 0;
    const Comparison comparison = call->function->comparison;
    return TestAgainst({.operand = call->arguments[side],
                        .comparison = side == 0 ? comparison : Mirrored(comparison),
                        .type = call->function->arguments[0]},
                       {call->arguments[1 - side]});
  }
  const auto* const negation = As<NotExpression>(condition);
  return ConstantTest{.operand = negation != nullptr ? negation->term : condition,
                      .values = {MakeConstant(kBooleanType, Datum(negation == nullptr))}};
}

// Whether `x known a` implies `x wanted b`, where `order` compares a with b. With a at 0 and b at
// -2, 0 or 2, the numbers from -3 to 3 represent every possible place of x.
bool ComparisonImplies(Comparison known, Comparison wanted, int order) {
  const int b = -2 * std::clamp(order, -1, 1);
  for (int x = -3; x <= 3; ++x) {
    if (Satisfies(known, x) && !Satisfies(wanted, x - b)) return false;
  }
  return true;
}

bool ValueImplies(const ConstantTest& known, const ExpressionPtr& value, Comparison wanted,
                  const Datum& bound, Premises* premises) {
  const Standing standing =
      premises != nullptr ? premises->Ask(known.type, value, bound) : Standing::kUnknown;
  if (standing == Standing::kNull) return true;  // No row passes a comparison with null.
  int order = standing == Standing::kBelow ? -1 : static_cast<int>(standing == Standing::kAbove);
  if (standing == Standing::kUnknown) {
    const Constant* const constant = As<Constant>(value);
    if (constant == nullptr) return false;
    order = Compare(known.type, constant->value, bound);
  }
  return ComparisonImplies(known.comparison, wanted, order);
}

bool TestImplies(const ConstantTest& known, const ConstantTest& wanted, Premises* premises) {
  if (!SameKind(known.type, wanted.type) || !AlikeButForType(*known.operand, *wanted.operand))
    return false;
  return std::ranges::all_of(known.values, [&](const ExpressionPtr& a) {
    return std::ranges::any_of(wanted.values, [&](const ExpressionPtr& b) {
      const Constant* const bound = As<Constant>(b);
      return bound != nullptr && ValueImplies(known, a, wanted.comparison, bound->value, premises);
    });
  });
}

// Whether `expression` is null whenever `operand` is.
bool IsStrictIn(const ExpressionPtr& expression, const Expression& operand) {
  if (AlikeButForType(*expression, operand)) return true;
  if (const auto* in = As<InExpression>(expression)) return IsStrictIn(in->operand, operand);
  if (const auto* any = As<ArrayComparisonExpression>(expression)) {
    if (!any->function->strict || !IsStrictIn(any->operand, operand)) return false;
    const auto elements = ElementsOf(any->array);
    return elements && !elements->empty();
  }
  const Call* const call = As<Call>(expression);
  return call != nullptr && call->function->strict &&
         std::ranges::any_of(call->arguments, [&](const ExpressionPtr& argument) {
           return IsStrictIn(argument, operand);
         });
}

}  // namespace

bool Implies(const ExpressionPtr& condition, const ExpressionPtr& predicate, Premises* premises) {
  if (Alike(*condition, *predicate)) return true;
  const auto follows = [&](const ExpressionPtr& term) {
    return Implies(condition, term, premises);
  };
  const auto suffices = [&](const ExpressionPtr& term) {
    return Implies(term, predicate, premises);
  };
  if (const auto* all = As<AndExpression>(predicate)) {
    // One term, such as a NOT IN, may spell the whole predicate.
    const auto is_it = [&](const ExpressionPtr& term) { return Alike(*term, *predicate); };
    return std::ranges::all_of(all->terms, follows) ||
           std::ranges::any_of(TermsOf(condition), is_it);
  }
  if (const auto* any = As<OrExpression>(condition))
    return std::ranges::all_of(any->terms, suffices);
  if (const auto* all = As<AndExpression>(condition))
    return std::ranges::any_of(all->terms, suffices);
  if (const auto* any = As<OrExpression>(predicate))
    return std::ranges::any_of(any->terms, follows);
  if (const auto* negation = As<NotExpression>(predicate)) {
    if (const auto* is_null = As<IsNullExpression>(negation->term))
      return IsStrictIn(condition, *is_null->operand);
  }
  const std::optional<ConstantTest> known = AsConstantTest(condition);
  const std::optional<ConstantTest> wanted = AsConstantTest(predicate);
  return known && wanted && TestImplies(*known, *wanted, premises);
}

ExpressionPtr OnAttributes(const ExpressionPtr& expression, Attribute first) {
  return Rewrite(expression, [&](const ExpressionPtr& part) -> ExpressionPtr {
    const ColumnRef* const column = As<ColumnRef>(part);
    return column ? MakeColumnRef(part->type, first + column->slot, column->name) : nullptr;
  });
}

}  // namespace sql
