#include "sql/engine/plan/optimize/implication.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/expression/resolver/negators.h"
#include "sql/engine/plan/conditions/conditions.h"
#include "sql/engine/plan/conditions/normal_form.h"
#include "sql/engine/plan/key_tests.h"

namespace sql {

namespace {

// `operand comparison value`. The value is read only if the operands of two tests match.
struct ConstantTest {
  ExpressionPtr operand;
  Comparison comparison = Comparison::kEqual;
  Type type = kBooleanType;
  ExpressionPtr value = {};
};

// An AND or an OR, or a list, which stands for one.
struct Junction {
  bool all = false;
  Conditions items;
  const Function* test = nullptr;  // In a list, it compares `operand` with each item.
  ExpressionPtr operand = {};

  ExpressionPtr TermOf(const ExpressionPtr& item) const {
    return test != nullptr ? NormalForm(MakeExpression(kBooleanType, Call{test, {operand, item}}))
                           : item;
  }
  // Whether `holds` is true for each term, or for any.
  bool Each(absl::FunctionRef<bool(const ExpressionPtr&)> holds) const {
    return std::ranges::all_of(items, [&](const auto& item) { return holds(TermOf(item)); });
  }
  bool Any(absl::FunctionRef<bool(const ExpressionPtr&)> holds) const {
    return !Each([&](const ExpressionPtr& term) { return !holds(term); });
  }
};

std::optional<Junction> AsJunction(const ExpressionPtr& condition) {
  if (const auto* const all = As<AndExpression>(condition)) return Junction{true, all->terms};
  if (const auto* const any = As<OrExpression>(condition)) return Junction{false, any->terms};
  if (const auto* const list = As<ArrayComparisonExpression>(condition)) {
    auto elements = ElementsOf(list->array);
    if (!elements) return std::nullopt;
    return Junction{list->all, *std::move(elements), list->function, list->operand};
  }
  const auto* const negation = As<NotExpression>(condition);
  const auto* const in = As<InExpression>(negation != nullptr ? negation->term : condition);
  if (in == nullptr) return std::nullopt;
  const Function* const test = negation != nullptr ? NegatorOf(*in->equal) : in->equal;
  if (test == nullptr) return std::nullopt;
  return Junction{negation != nullptr, in->values, test, in->operand};
}

bool IsConstantOrParameter(const ExpressionPtr& value) {
  return IsConstant(value) || ReadsOnlyParameters(*value);
}

std::optional<ConstantTest> AsConstantTest(const ExpressionPtr& condition) {
  const Call* const call = As<Call>(condition);
  if (call != nullptr && call->function->comparison != Comparison::kNone) {
    const size_t side = IsConstantOrParameter(call->arguments[0]) ? 1 : 0;
    if (!IsConstantOrParameter(call->arguments[1 - side])) return std::nullopt;
    const Comparison comparison = call->function->comparison;
    return ConstantTest{.operand = call->arguments[side],
                        .comparison = side == 0 ? comparison : Mirrored(comparison),
                        .type = call->function->arguments[0],
                        .value = call->arguments[1 - side]};
  }
  const auto* const negation = As<NotExpression>(condition);
  return ConstantTest{.operand = negation != nullptr ? negation->term : condition,
                      .value = MakeConstant(kBooleanType, Datum(negation == nullptr))};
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

bool TestOneOperand(const ConstantTest& a, const ConstantTest& b) {
  return SameKind(a.type, b.type) && AlikeButForType(*a.operand, *b.operand);
}

// Both test one operand.
bool TestImplies(const ConstantTest& known, const ConstantTest& wanted, Premises* premises) {
  if (IsNullConstant(known.value)) return true;  // No row passes a comparison with null.
  const Constant* const bound = As<Constant>(wanted.value);
  if (bound == nullptr || bound->value.is_null()) return false;
  const Standing standing = premises != nullptr
                                ? premises->Ask(known.type, known.value, bound->value)
                                : Standing::kUnknown;
  if (standing == Standing::kNull) return true;
  int order = standing == Standing::kBelow ? -1 : static_cast<int>(standing == Standing::kAbove);
  if (standing == Standing::kUnknown) {
    const Constant* const constant = As<Constant>(known.value);
    if (constant == nullptr) return false;
    order = Compare(known.type, constant->value, bound->value);
  }
  return ComparisonImplies(known.comparison, wanted.comparison, order);
}

// Returns the test of a list's first value, if all its values are constants or parameters.
std::optional<ConstantTest> AsTestOfList(const Junction& list) {
  if (list.test == nullptr || list.test->comparison == Comparison::kNone || list.items.empty() ||
      list.operand->type.id == TypeId::kBoolean ||
      !std::ranges::all_of(list.items, IsConstantOrParameter)) {
    return std::nullopt;
  }
  return ConstantTest{list.operand, list.test->comparison, list.test->arguments[0], list.items[0]};
}

// Compares two lists without making a term for each pair of values. Returns nullopt for other
// junctions.
std::optional<bool> ListImplies(const Junction& known, const Junction& wanted, Premises* premises) {
  std::optional<ConstantTest> test = AsTestOfList(known);
  std::optional<ConstantTest> goal = AsTestOfList(wanted);
  if (!test || !goal) return std::nullopt;
  // NOT IN needs a proof for every pair, which two long lists are not worth.
  constexpr size_t kPairsMax = 20'000;
  const bool is_too_long = wanted.all && known.items.size() * wanted.items.size() > kPairsMax;
  if (is_too_long || !TestOneOperand(*test, *goal)) return false;
  // Whether `holds` is true for each or for any item of the list, as the value of `one`.
  const auto over = [](const Junction& list, ConstantTest* one, bool each, const auto& holds) {
    return each == std::ranges::all_of(list.items, [&](const ExpressionPtr& item) {
             one->value = item;
             return each == holds();
           });
  };
  const auto implies = [&] {
    return !runtime::Interrupted() && TestImplies(*test, *goal, premises);
  };
  if (wanted.all)
    return over(wanted, &*goal, true, [&] { return over(known, &*test, !known.all, implies); });
  return over(known, &*test, !known.all, [&] { return over(wanted, &*goal, false, implies); });
}

// Whether `expression` is null whenever `operand` is.
bool IsStrictIn(const ExpressionPtr& expression, const Expression& operand) {
  if (AlikeButForType(*expression, operand)) return true;
  if (const auto* negation = As<NotExpression>(expression))
    return IsStrictIn(negation->term, operand);
  if (const auto* in = As<InExpression>(expression)) return IsStrictIn(in->operand, operand);
  const Call* const call = As<Call>(expression);
  return call != nullptr && call->function->strict &&
         std::ranges::any_of(call->arguments, [&](const ExpressionPtr& argument) {
           return IsStrictIn(argument, operand);
         });
}

// Both are in normal form.
bool Proves(const ExpressionPtr& condition, const ExpressionPtr& predicate, Premises* premises) {
  if (Alike(*condition, *predicate)) return true;
  if (runtime::Interrupted()) return false;
  const auto follows = [&](const ExpressionPtr& term) { return Proves(condition, term, premises); };
  const auto suffices = [&](const ExpressionPtr& term) {
    return Proves(term, predicate, premises);
  };
  const std::optional<Junction> known = AsJunction(condition);
  const std::optional<Junction> wanted = AsJunction(predicate);
  if (known && wanted) {
    if (const std::optional<bool> result = ListImplies(*known, *wanted, premises)) return *result;
  }
  if (wanted && wanted->all) return wanted->Each(follows);
  if (known && !known->all) return known->Each(suffices);
  if (known || wanted) return (known && known->Any(suffices)) || (wanted && wanted->Any(follows));
  if (const auto* negation = As<NotExpression>(predicate)) {
    if (const auto* is_null = As<IsNullExpression>(negation->term))
      return IsStrictIn(condition, *is_null->operand);
  }
  const std::optional<ConstantTest> test = AsConstantTest(condition);
  const std::optional<ConstantTest> goal = AsConstantTest(predicate);
  return test && goal && TestOneOperand(*test, *goal) && TestImplies(*test, *goal, premises);
}

}  // namespace

bool Implies(const ExpressionPtr& condition, const ExpressionPtr& predicate, Premises* premises) {
  return Proves(NormalFilter(condition), NormalFilter(predicate), premises);
}

ExpressionPtr OnAttributes(const ExpressionPtr& expression, Attribute first) {
  return Rewrite(expression, [&](const ExpressionPtr& part) -> ExpressionPtr {
    const ColumnRef* const column = As<ColumnRef>(part);
    return column ? MakeColumnRef(part->type, first + column->slot, column->name) : nullptr;
  });
}

}  // namespace sql
