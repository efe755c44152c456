// Proves that a query's conditions imply the predicate of a partial index.
//
// The proof works on normal forms. It knows equal terms, AND, OR, lists, IS NOT NULL, and
// comparisons with constants or parameters. It may miss an implication, but never claims a false
// one.
#ifndef SQL_ENGINE_PLAN_OPTIMIZE_IMPLICATION_H_
#define SQL_ENGINE_PLAN_OPTIMIZE_IMPLICATION_H_

#include "sql/engine/plan/attribute.h"
#include "sql/engine/plan/estimates/premises.h"

namespace sql {

// Whether `predicate` is true for every row for which `condition` is true. With `premises`, the
// proof may hold only for some values of the parameters.
bool Implies(const ExpressionPtr& condition, const ExpressionPtr& predicate,
             Premises* premises = nullptr);

// Converts an expression on a table's row to one on the attributes from `first` on.
ExpressionPtr OnAttributes(const ExpressionPtr& expression, Attribute first);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_OPTIMIZE_IMPLICATION_H_
