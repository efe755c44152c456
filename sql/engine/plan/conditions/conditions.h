// Lists of conjuncts, and functions that distribute them among the parts of a query.
#ifndef SQL_ENGINE_PLAN_CONDITIONS_CONDITIONS_H_
#define SQL_ENGINE_PLAN_CONDITIONS_CONDITIONS_H_

#include <utility>
#include <vector>

#include "sql/engine/expression/expression.h"
#include "sql/engine/plan/attribute.h"

namespace sql {

using Conditions = std::vector<ExpressionPtr>;

// Returns the terms of an AND, or else the condition itself.
inline Conditions TermsOf(const ExpressionPtr& condition) {
  const auto* const all = As<AndExpression>(condition);
  return all != nullptr ? all->terms : Conditions{condition};
}

// Removes and returns the items that satisfy `fits`. Both lists keep their order.
template <typename Item, typename Fits>
std::vector<Item> TakeIf(std::vector<Item>* items, const Fits& fits) {
  std::vector<Item> taken;
  std::vector<Item> stay;
  for (Item& item : *items) {
    std::vector<Item>& target = fits(item) ? taken : stay;
    target.push_back(std::move(item));
  }
  *items = std::move(stay);
  return taken;
}

// Removes and returns the non-volatile conditions that refer to `own` and to none of `others`.
inline Conditions TakeWithin(Conditions* conditions, const AttributeSet& own,
                             const AttributeSet& others) {
  return TakeIf(conditions, [&](const ExpressionPtr& condition) {
    const AttributeSet wanted = AttributesOf(*condition);
    return wanted.HasAnyOf(own) && !wanted.HasAnyOf(others) &&
           VolatilityOf(*condition) != Volatility::kVolatile;
  });
}

// Removes and returns the conditions that wait, which a scan cannot test.
inline Conditions TakeWaiting(Conditions* conditions) {
  if (!AnyWaits(*conditions)) return {};
  return TakeIf(conditions, [](const ExpressionPtr& condition) { return Waits(*condition); });
}

inline void MoveBehind(Conditions* target, Conditions source) {
  for (ExpressionPtr& condition : source) target->push_back(std::move(condition));
}

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_CONDITIONS_CONDITIONS_H_
