// The bounds on a value that follow from a test which does not compare that value directly:
//
//   expires > now(), id = 5.0     a cast that keeps the order hides the column
//   k < ANY (array)               the greatest element is a bound
//   name ~>=~ 'a'                 the bytes of texts are compared
//   ip << '10.0.1.0/24'           the addresses of a network are adjacent
//
// Indexes and partition pruning use them. They may admit more values than the test does, so they
// never replace it.
#ifndef SQL_ENGINE_PLAN_CONDITIONS_IMPLIED_BOUNDS_H_
#define SQL_ENGINE_PLAN_CONDITIONS_IMPLIED_BOUNDS_H_

#include <vector>

#include "sql/engine/expression/expression.h"
#include "sql/engine/expression/function.h"

namespace sql {

// `operand comparison value` holds where the test does. The value may read any column.
struct ImpliedBound {
  ExpressionPtr operand;
  Comparison comparison = Comparison::kNone;
  ExpressionPtr value;
};

// `test` is in normal form.
std::vector<ImpliedBound> ImpliedBoundsOf(const ExpressionPtr& test);

// Returns the operand of a cast that bounds can pass, or null if the value is no such cast.
ExpressionPtr OperandOfOrderedCast(const ExpressionPtr& value);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_CONDITIONS_IMPLIED_BOUNDS_H_
