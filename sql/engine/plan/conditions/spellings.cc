#include "sql/engine/plan/conditions/spellings.h"

#include <algorithm>
#include <utility>

#include "sql/engine/expression/evaluate.h"
#include "sql/engine/expression/shared_operands.h"
#include "sql/engine/plan/attribute.h"
#include "sql/engine/plan/conditions/conditions.h"

namespace sql {
namespace {

// A term of an AND or an OR. It compares `operand` with any or all of the `values`. If it has no
// comparison, `operand` is the whole term.
struct SpelledTerm {
  ExpressionPtr operand;
  bool negated = false;  // Only a term without a comparison has this.
  Comparison comparison = Comparison::kNone;
  bool all = false;
  std::vector<ExpressionPtr> values = {};
  CollationPtr collation = {};

  bool compares() const { return comparison != Comparison::kNone; }
  bool IsJunction() const {
    return !compares() && (As<AndExpression>(operand) || As<OrExpression>(operand));
  }
  bool ComparesAs(const SpelledTerm& other) const {
    return compares() && comparison == other.comparison && all == other.all &&
           collation == other.collation && Alike(*operand, *other.operand);
  }
};
using SpelledTerms = std::vector<SpelledTerm>;

// Returns the null test of `x IS NOT DISTINCT FROM NULL` once that is folded, or else null.
ExpressionPtr NullTestInCase(const Expression& expression) {
  const auto* const choice = std::get_if<CaseExpression>(&expression.node);
  if (choice == nullptr || choice->whens.size() != 1 || expression.type != kBooleanType)
    return nullptr;
  const auto is = [](const ExpressionPtr& result, bool wanted) {
    const auto* const constant = std::get_if<Constant>(&result->node);
    return constant != nullptr && !constant->value.is_null() && constant->value.boolean() == wanted;
  };
  const auto& [test, result] = choice->whens.front();
  const bool fits = As<IsNullExpression>(test) && is(result, true) && is(choice->otherwise, false);
  return fits ? test : nullptr;
}

bool HasOtherSpellings(const Expression& expression) {
  const Expression::Node& node = expression.node;
  return std::holds_alternative<NotExpression>(node) ||
         std::holds_alternative<AndExpression>(node) ||
         std::holds_alternative<OrExpression>(node) || std::holds_alternative<InExpression>(node) ||
         std::holds_alternative<ArrayComparisonExpression>(node) ||
         NullTestInCase(expression) != nullptr;
}

SpelledTerm AsSpelledTerm(const ExpressionPtr& test, bool negated) {
  const auto list = [&](const Function& function, bool all, const ExpressionPtr& operand,
                        std::vector<ExpressionPtr> values) -> SpelledTerm {
    if (function.comparison == Comparison::kNone) return {test, negated};
    return {.operand = operand,
            .comparison = negated ? OppositeOf(function.comparison) : function.comparison,
            .all = all != negated,
            .values = std::move(values),
            .collation = function.arguments[0].collation};
  };
  if (const auto* const in = As<InExpression>(test))
    return list(*in->equal, false, in->operand, in->values);
  if (const auto* const quantified = As<ArrayComparisonExpression>(test)) {
    auto elements = ElementsOf(quantified->array);
    if (!elements) elements = ElementsOf(Fold(quantified->array));  // It may have a cast.
    if (elements && !elements->empty())
      return list(*quantified->function, quantified->all, quantified->operand,
                  *std::move(elements));
  }
  if (const auto* const call = As<Call>(test); call != nullptr && call->arguments.size() == 2)
    return list(*call->function, false, call->arguments[0], {call->arguments[1]});
  return {test, negated};
}

// Adds the terms whose AND, or else whose OR, is the condition. Neighbours that compare one operand
// in one way become one term.
void AddSpelledTerms(const ExpressionPtr& condition, bool negated, bool all, SpelledTerms* terms) {
  if (const auto* const negation = As<NotExpression>(condition))
    return AddSpelledTerms(negation->term, !negated, all, terms);
  if (const ExpressionPtr test = NullTestInCase(*condition))
    return AddSpelledTerms(test, negated, all, terms);
  if (const auto* const let = As<LetExpression>(condition);
      let != nullptr && !let->for_each_element && IsCheapToRepeat(*let->operand))
    return AddSpelledTerms(WithOperandCopied(*let), negated, all, terms);
  SpelledTerm term = AsSpelledTerm(condition, negated);
  if (term.IsJunction()) {
    const std::vector<ExpressionPtr> parts = PartsOf(*condition);
    if (parts.size() == 1 || (As<AndExpression>(condition) != nullptr) == (all != negated)) {
      for (const ExpressionPtr& part : parts) AddSpelledTerms(part, negated, all, terms);
      return;
    }
  }
  if (term.values.size() == 1) term.all = all;
  if (!terms->empty() && term.all == all && term.ComparesAs(terms->back())) {
    std::vector<ExpressionPtr>& values = terms->back().values;
    values.insert(values.end(), term.values.begin(), term.values.end());
  } else {
    terms->push_back(std::move(term));
  }
}

SpelledTerms SpelledTermsOf(const SpelledTerm& term, bool all) {
  if (term.compares()) return {term};
  SpelledTerms terms;
  AddSpelledTerms(term.operand, term.negated, all, &terms);
  return terms;
}

// A dump puts the values that read no column first, and may give a value a cast or another width.
bool AreSameLists(std::vector<ExpressionPtr> a, std::vector<ExpressionPtr> b) {
  if (a.size() != b.size()) return false;
  const auto reads_column = [](const ExpressionPtr& one) { return !AttributesOf(*one).empty(); };
  MoveBehind(&a, TakeIf(&a, reads_column));
  MoveBehind(&b, TakeIf(&b, reads_column));
  return std::ranges::equal(a, b, [](const ExpressionPtr& x, const ExpressionPtr& y) {
    const bool integers = IsInteger(x->type.id) && IsInteger(y->type.id) && !x->type.array;
    return (integers || SameKind(x->type, y->type)) &&
           Alike(*Relabelled(Fold(x), y->type), *Relabelled(Fold(y), y->type));
  });
}

bool AreSameTerms(const SpelledTerm& a, const SpelledTerm& b,
                  absl::FunctionRef<bool(const Expression&, const Expression&)> same_tests) {
  const auto same = [&](const SpelledTerm& x, const SpelledTerm& y) {
    return AreSameTerms(x, y, same_tests);
  };
  if (a.compares() && b.compares()) return a.ComparesAs(b) && AreSameLists(a.values, b.values);
  for (const bool all : {false, true}) {
    const SpelledTerms left = SpelledTermsOf(a, all), right = SpelledTermsOf(b, all);
    if (left.size() != 1 || right.size() != 1) return std::ranges::equal(left, right, same);
    const SpelledTerm &x = left[0], &y = right[0];
    if (x.IsJunction() || y.IsJunction()) continue;
    if (x.compares() || y.compares()) return x.compares() && y.compares() && same(x, y);
    return x.negated == y.negated && same_tests(*x.operand, *y.operand);
  }
  return false;
}

}  // namespace

std::optional<std::vector<ExpressionPtr>> ElementsOf(const ExpressionPtr& array) {
  const Type type = ElementTypeOf(array->type);
  std::vector<ExpressionPtr> elements;
  if (const auto* const written = As<ArrayExpression>(array)) {
    for (const ExpressionPtr& element : written->elements)
      elements.push_back(Relabelled(element, type));
    return elements;
  }
  const Constant* const constant = As<Constant>(array);
  if (constant == nullptr || constant->value.is_null()) return std::nullopt;
  for (const Datum& element : constant->value.array().elements)
    elements.push_back(MakeConstant(type, element));
  return elements;
}

Comparison OppositeOf(Comparison comparison) {
  constexpr std::pair<Comparison, Comparison> kOpposites[] = {
      {Comparison::kEqual, Comparison::kNotEqual},
      {Comparison::kLess, Comparison::kGreaterEqual},
      {Comparison::kGreater, Comparison::kLessEqual}};
  for (const auto& [one, other] : kOpposites) {
    if (comparison == one) return other;
    if (comparison == other) return one;
  }
  return Comparison::kNone;
}

bool SpellOneCondition(const Expression& a, const Expression& b,
                       absl::FunctionRef<bool(const Expression&, const Expression&)> same_tests) {
  if (!SameKind(a.type, b.type) || (!HasOtherSpellings(a) && !HasOtherSpellings(b))) return false;
  // These pointers own nothing, and do not outlive the call.
  return AreSameTerms({ExpressionPtr(ExpressionPtr(), &a)}, {ExpressionPtr(ExpressionPtr(), &b)},
                      same_tests);
}

}  // namespace sql
