// The bounds on a date or a timestamp that a comparison casts, as in `expires > now()`.
//
// The cast hides the column from indexes and from partition pruning. The bounds may admit a few
// more values than the comparison does, so they never replace it.
#ifndef SQL_ENGINE_PLAN_CONDITIONS_CAST_BOUNDS_H_
#define SQL_ENGINE_PLAN_CONDITIONS_CAST_BOUNDS_H_

#include <vector>

#include "sql/engine/expression/expression.h"
#include "sql/engine/expression/function.h"

namespace sql {

struct CastBound {
  ExpressionPtr uncast;
  Comparison comparison = Comparison::kNone;
  ExpressionPtr value;
};

// Returns the bounds that hold if `operand` compares so with `moment`. There are none unless
// `operand` casts a date to a timestamp of either kind, or a timestamp to one with a time zone.
std::vector<CastBound> CastBoundsOf(const ExpressionPtr& operand, Comparison comparison,
                                    const ExpressionPtr& moment);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_CONDITIONS_CAST_BOUNDS_H_
