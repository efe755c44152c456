// The bounds on a date that follow from its comparison with a timestamp, as in `day > now()`.
//
// Such a comparison casts the date, which hides it from indexes and from partition pruning. The
// bounds may admit a few more days than the comparison does, so they never replace it.
#ifndef SQL_ENGINE_PLAN_CONDITIONS_DATE_BOUNDS_H_
#define SQL_ENGINE_PLAN_CONDITIONS_DATE_BOUNDS_H_

#include <vector>

#include "sql/engine/expression/expression.h"
#include "sql/engine/expression/function.h"

namespace sql {

struct DateBound {
  ExpressionPtr date;
  Comparison comparison = Comparison::kNone;
  ExpressionPtr value;
};

// Returns the bounds that hold if `operand` compares so with `moment`. There are none unless
// `operand` is a date that is cast to a timestamp.
std::vector<DateBound> DateBoundsOf(const ExpressionPtr& operand, Comparison comparison,
                                    const ExpressionPtr& moment);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_CONDITIONS_DATE_BOUNDS_H_
