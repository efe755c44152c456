// Rewrites a logical tree into a cheaper equivalent.
//
// Constants are folded. Conditions are pushed down to their tables, through FROM subqueries,
// groupings and UNIONs. An outer join becomes an inner join if a condition rejects its
// null-extended rows. Constants are carried over the equalities of joins.
#ifndef SQL_PLAN_OPTIMIZE_REWRITE_H_
#define SQL_PLAN_OPTIMIZE_REWRITE_H_

#include "sql/plan/logical.h"

namespace sql {

logical::RelationPtr Simplify(logical::RelationPtr relation, Estimator* estimator);

}  // namespace sql

#endif  // SQL_PLAN_OPTIMIZE_REWRITE_H_
