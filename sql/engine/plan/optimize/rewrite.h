// Rewrites a logical tree into a cheaper equivalent.
//
// The columns of FROM subqueries move up to their uses. Constants are folded. Conditions get their
// normal form, and are pushed down to their tables, through FROM subqueries, groupings and UNIONs.
// An outer join becomes an inner join if a condition rejects its null-extended rows. Constants are
// carried over the equalities of joins. sql/engine/plan/rewrites.h names each of these rewrites.
#ifndef SQL_ENGINE_PLAN_OPTIMIZE_REWRITE_H_
#define SQL_ENGINE_PLAN_OPTIMIZE_REWRITE_H_

#include <vector>

#include "sql/engine/plan/bind/query_binder.h"
#include "sql/engine/plan/conditions/conditions.h"
#include "sql/engine/plan/trees/logical.h"

namespace sql {

// `outputs` are expressions that read the result. They take over the columns that may fail, so that
// a CASE among them guards such a column. The result has all attributes of `relation`.
logical::RelationPtr Simplify(logical::RelationPtr relation, Estimator* estimator,
                              const std::vector<ExpressionPtr*>& outputs = {});
// These two do that with the columns of the query, and with the value of the subquery.
Query Simplify(Query query, Estimator* estimator);
logical::Subquery Simplify(logical::Subquery subquery, Estimator* estimator);

// Returns a copy of a simplified relation with `conditions` pushed down to its tables. The
// conditions must neither fail nor have effects on any of its rows.
logical::RelationPtr NarrowedCopy(const logical::RelationPtr& relation, Conditions conditions,
                                  Estimator* estimator);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_OPTIMIZE_REWRITE_H_
