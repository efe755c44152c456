// Rewrites the semi joins that EXISTS and IN have become.
#ifndef SQL_ENGINE_PLAN_OPTIMIZE_SEMI_JOINS_H_
#define SQL_ENGINE_PLAN_OPTIMIZE_SEMI_JOINS_H_

#include "sql/engine/plan/estimates/estimates.h"
#include "sql/engine/plan/trees/logical.h"

namespace sql {

// Returns the join, or a cheaper equivalent that may have further attributes. The caller must have
// simplified both sides.
logical::RelationPtr SimplifySemiJoin(logical::PairJoin join, Estimator* estimator);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_OPTIMIZE_SEMI_JOINS_H_
