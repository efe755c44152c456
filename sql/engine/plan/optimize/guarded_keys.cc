#include "sql/engine/plan/optimize/guarded_keys.h"

#include <utility>
#include <variant>
#include <vector>

namespace sql {
namespace {

ExpressionPtr WithGuardedKeys(const ExpressionPtr& condition, const AttributeSet& searched,
                              const ExpressionPtr& guard) {
  if (!As<Call>(condition) && !As<InExpression>(condition) &&
      !As<ArrayComparisonExpression>(condition))
    return condition;
  std::vector<ExpressionPtr> parts = PartsOf(*condition);
  for (ExpressionPtr& part : parts) {
    if (!MayFail(*part) || AttributesOf(*part).HasAnyOf(searched)) continue;
    part = MakeExpression(part->type,
                          CaseExpression{{{guard, part}}, MakeConstant(part->type, Datum())});
  }
  return WithParts(*condition, std::move(parts));
}

}  // namespace

bool MayFail(const Expression& expression) {
  return AnyPart(expression, [](const Expression& part) {
    const auto* const call = std::get_if<Call>(&part.node);
    return call != nullptr ? call->function->comparison == Comparison::kNone
                           : std::holds_alternative<SubqueryExpression>(part.node);
  });
}

void GuardKeys(const AttributeSet& searched, Conditions* conditions) {
  if (conditions->size() < 2) return;
  Conditions guards;
  bool all_tested = true;  // `guards` has all conditions so far.
  for (ExpressionPtr& condition : *conditions) {
    if (AttributesOf(*condition).HasAnyOf(searched)) {
      if (!guards.empty()) condition = WithGuardedKeys(condition, searched, MakeAnd(guards));
      all_tested = false;
    } else if (VolatilityOf(*condition) == Volatility::kVolatile) {
      all_tested = false;
    } else if (all_tested || !MayFail(*condition)) {
      // A guard is tested early, so it must not need a guard that cannot be.
      guards.push_back(condition);
    }
  }
}

}  // namespace sql
