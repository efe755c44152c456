#include "sql/engine/plan/conditions/spellings.h"

#include <algorithm>
#include <utility>
#include <variant>
#include <vector>

#include "sql/engine/expression/evaluate.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/plan/attribute.h"
#include "sql/engine/plan/conditions/conditions.h"
#include "sql/engine/plan/conditions/normal_form.h"

namespace sql {
namespace {

// A term of an AND or an OR. Only IN (kEqual) and NOT IN (kNotEqual) have several values. Without a
// comparison, `operand` is the whole term.
struct SpelledTerm {
  ExpressionPtr operand;
  Comparison comparison = Comparison::kNone;
  std::vector<ExpressionPtr> values = {};
  CollationPtr collation = {};

  bool ComparesAs(const SpelledTerm& other) const {
    return comparison == other.comparison && collation == other.collation &&
           Alike(*operand, *other.operand);
  }
};

bool IsJunction(const ExpressionPtr& condition) {
  return As<AndExpression>(condition) != nullptr || As<OrExpression>(condition) != nullptr;
}

bool HasOtherSpellings(const ExpressionPtr& condition) {
  return IsJunction(condition) || As<NotExpression>(condition) != nullptr ||
         As<InExpression>(condition) != nullptr || As<CaseExpression>(condition) != nullptr ||
         As<ArrayComparisonExpression>(condition) != nullptr;
}

SpelledTerm AsSpelledTerm(const ExpressionPtr& test) {
  const auto* const negation = As<NotExpression>(test);
  if (const auto* const in = As<InExpression>(negation != nullptr ? negation->term : test)) {
    return {in->operand, negation != nullptr ? Comparison::kNotEqual : Comparison::kEqual,
            in->values, in->equal->arguments[0].collation};
  }
  const Call* const call = As<Call>(test);
  if (call == nullptr || call->function->comparison == Comparison::kNone) return {test};
  return {call->arguments[0], call->function->comparison, Conditions{call->arguments[1]},
          call->function->arguments[0].collation};
}

// Returns the terms of an AND or an OR. Neighbours that could be one list become one term.
std::vector<SpelledTerm> SpelledTermsOf(const ExpressionPtr& condition) {
  if (!IsJunction(condition)) return {AsSpelledTerm(condition)};
  const Comparison of_list =
      As<AndExpression>(condition) != nullptr ? Comparison::kNotEqual : Comparison::kEqual;
  std::vector<SpelledTerm> terms;
  for (const ExpressionPtr& part : PartsOf(*condition)) {
    std::vector<SpelledTerm> inner = SpelledTermsOf(part);
    SpelledTerm term = inner.size() == 1 ? std::move(inner[0]) : SpelledTerm{part};
    const bool extends =
        !terms.empty() && term.comparison == of_list && term.ComparesAs(terms.back());
    if (extends) {
      MoveBehind(&terms.back().values, std::move(term.values));
    } else {
      terms.push_back(std::move(term));
    }
  }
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

bool AreSameNormalForms(const ExpressionPtr& a, const ExpressionPtr& b, SameTests same_tests) {
  const std::vector<SpelledTerm> left = SpelledTermsOf(a);
  const std::vector<SpelledTerm> right = SpelledTermsOf(b);
  if (left.size() > 1 && a->node.index() != b->node.index()) return false;
  return std::ranges::equal(left, right, [&](const SpelledTerm& x, const SpelledTerm& y) {
    if (x.comparison != Comparison::kNone || y.comparison != Comparison::kNone)
      return x.ComparesAs(y) && AreSameLists(x.values, y.values);
    return IsJunction(x.operand) && IsJunction(y.operand)
               ? AreSameNormalForms(x.operand, y.operand, same_tests)
               : same_tests(*x.operand, *y.operand);
  });
}

}  // namespace

bool SpellOneCondition(const Expression& a, const Expression& b, SameTests same_tests) {
  if (!SameKind(a.type, kBooleanType) || !SameKind(b.type, kBooleanType)) return false;
  // Grouping sets tell a column from a test that has the column's value.
  if (IsLeaf(a) || IsLeaf(b)) return false;
  // These pointers own nothing, and do not outlive the call.
  const ExpressionPtr left(ExpressionPtr(), &a);
  const ExpressionPtr right(ExpressionPtr(), &b);
  return (HasOtherSpellings(left) || HasOtherSpellings(right)) &&
         AreSameNormalForms(NormalForm(left), NormalForm(right), same_tests);
}

}  // namespace sql
