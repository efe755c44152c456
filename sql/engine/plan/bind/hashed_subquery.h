// Turns `(a, b) IN (SELECT ...)` into a lookup in a hash table of the subquery's rows,
// where it cannot be a join. The table is built when the first row needs it.
#ifndef SQL_ENGINE_PLAN_BIND_HASHED_SUBQUERY_H_
#define SQL_ENGINE_PLAN_BIND_HASHED_SUBQUERY_H_

#include "sql/engine/plan/bind/expression_binder.h"
#include "sql/engine/plan/binding.h"
#include "sql/engine/plan/trees/logical.h"

namespace sql {

// Returns whether `comparison` holds for any of `rows`, or with `all` for each of them, by SQL's
// rules for nulls. Returns null if a hash table cannot tell, or would serve only one row of
// `scope`.
ExpressionPtr HashedComparison(Binding* binding, const Scope& scope, Found* found,
                               const logical::RelationPtr& rows, const ExpressionPtr& comparison,
                               bool all);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_BIND_HASHED_SUBQUERY_H_
