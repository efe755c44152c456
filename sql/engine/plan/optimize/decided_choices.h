// Decides the parts of OR, AND, CASE and COALESCE that follow from a statement's parameters.
//
// `$1 IS NULL OR c = $1` becomes either true or `c = $1`, which an index can serve. Parameters stay
// parameters, so the plan serves all values that lead to the same choices (premises.h).
#ifndef SQL_ENGINE_PLAN_OPTIMIZE_DECIDED_CHOICES_H_
#define SQL_ENGINE_PLAN_OPTIMIZE_DECIDED_CHOICES_H_

#include "sql/engine/expression/expression.h"
#include "sql/engine/plan/estimates/premises.h"

namespace sql {

// Both return an expression with the same value, in which Fold() can drop the other branches. Only
// the first may decide the whole expression.
ExpressionPtr DecidedCondition(const ExpressionPtr& condition, Premises* premises);
ExpressionPtr WithDecidedChoices(const ExpressionPtr& value, Premises* premises);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_OPTIMIZE_DECIDED_CHOICES_H_
