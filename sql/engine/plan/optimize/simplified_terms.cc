#include "sql/engine/plan/optimize/simplified_terms.h"

#include <algorithm>
#include <utility>

#include "sql/engine/expression/evaluate.h"
#include "sql/engine/plan/conditions/normal_form.h"
#include "sql/engine/plan/conditions/term_order.h"
#include "sql/engine/plan/optimize/decided_choices.h"
#include "sql/engine/plan/rewrites.h"

namespace sql {
namespace {

// Adds the terms of a condition, without those that always hold. Folding has no precondition,
// because it keeps a constant expression that fails.
void AddTerms(const ExpressionPtr& condition, bool folds, Conditions* terms) {
  if (const auto* all = As<AndExpression>(condition)) {
    for (const ExpressionPtr& term : all->terms) AddTerms(term, folds, terms);
    return;
  }
  ExpressionPtr folded = folds ? Fold(condition) : condition;
  if (As<AndExpression>(folded) != nullptr) return AddTerms(folded, folds, terms);
  const Constant* const constant = As<Constant>(folded);
  if (constant != nullptr && !constant->value.is_null() && constant->value.boolean()) return;
  terms->push_back(std::move(folded));
}

// Whether the terms that the normal form has made of one term may move by themselves. They keep
// their order only on one table, so one that may fail must read the same table as its guards.
bool MayMoveApart(Conditions terms, const std::vector<AttributeSet>& tables) {
  while (terms.size() > 1 && IsHarmless(terms.back())) terms.pop_back();
  return terms.size() <= 1 || std::ranges::any_of(tables, [&](const AttributeSet& table) {
           return std::ranges::all_of(terms, [&](const ExpressionPtr& term) {
             const AttributeSet read = AttributesOf(*term);
             return !read.empty() && table.HasAll(read) && !HasSubquery(term);
           });
         });
}

}  // namespace

// Precondition of the normal form: null counts as false.
Conditions SimplifiedTerms(const Conditions& conditions, const Estimator& estimator,
                           const std::vector<AttributeSet>& tables, bool is_filter) {
  Conditions flat;
  for (const ExpressionPtr& condition : conditions) {
    AddTerms(DecidedCondition(condition, estimator.premises()),
             estimator.Allows(PlanRewrite::kFoldConditions), &flat);
  }
  if (is_filter && estimator.Allows(PlanRewrite::kNormalForm)) {
    for (const ExpressionPtr& term : std::exchange(flat, {})) {
      const ExpressionPtr normal = NormalFilter(term);
      AddTerms(MayMoveApart(TermsOf(normal), tables) ? normal : term, /*folds=*/false, &flat);
    }
  }
  const bool factors = estimator.Allows(PlanRewrite::kFactorOr);
  Conditions terms;
  Conditions factored;  // A term that follows its OR already must not be added again.
  for (const ExpressionPtr& term : flat) {
    const auto is_same = [&](const ExpressionPtr& other) { return Alike(*term, *other); };
    if (std::ranges::any_of(factored, is_same)) continue;
    const ExpressionPtr result = factors ? FactorOr(term) : term;
    if (result != term) MoveBehind(&factored, TermsOf(result));
    MoveBehind(&terms, TermsOf(result));
  }
  if (estimator.Allows(PlanRewrite::kCheapTermsFirst)) PutCheapTermsFirst(&terms);
  return terms;
}

}  // namespace sql
