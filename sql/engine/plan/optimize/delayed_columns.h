// Computes the columns of views and of subqueries in FROM where the query uses them.
//
// In `SELECT ratio FROM v JOIN pick USING (id)`, the view's `n / d` must not see the rows that the
// join drops. So each use of a column that may fail gets a copy of its definition, as in
// PostgreSQL. The use can then have guards of its own, such as CASE or FILTER.
//
// The other columns of a view that is joined move in the same way. Nothing then stands between the
// join and the view's tables, which it can order freely and look rows up in.
#ifndef SQL_ENGINE_PLAN_OPTIMIZE_DELAYED_COLUMNS_H_
#define SQL_ENGINE_PLAN_OPTIMIZE_DELAYED_COLUMNS_H_

#include <vector>

#include "sql/engine/plan/estimates/estimates.h"
#include "sql/engine/plan/trees/logical.h"

namespace sql {

// `outputs` are expressions that read the rows of `*relation`, and get such copies too. For other
// readers, the relation keeps its attributes, and computes these columns in its last step.
void DelayColumns(logical::RelationPtr* relation, const std::vector<ExpressionPtr*>& outputs,
                  const Estimator& estimator);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_OPTIMIZE_DELAYED_COLUMNS_H_
