// Puts the subqueries and set-returning functions of a SELECT into its logical tree.
//
// The binder collects them in a Found. Each clause takes out those that it needs, so each of them
// runs once per row and as late as possible.
#ifndef SQL_PLAN_PLACEMENT_H_
#define SQL_PLAN_PLACEMENT_H_

#include "absl/status/statusor.h"
#include "sql/plan/expression_binder.h"

namespace sql {

// `wanted`, and everything that the subqueries and functions which give it refer to.
AttributeSet DependenciesOf(const Found& found, AttributeSet wanted);
// The columns of the set-returning functions that are not placed yet.
AttributeSet RowFunctionColumns(const Found& found);

// `relation` with the subqueries that `wanted` depends on.
logical::RelationPtr PlaceSubqueries(logical::RelationPtr relation, const AttributeSet& wanted,
                                     Found* found);
// `relation` with the set-returning functions that `wanted` depends on. Rows keep their order.
// Functions at the same depth of nesting advance together, and the shorter ones end in nulls.
absl::StatusOr<logical::RelationPtr> PlaceRowFunctions(Binding* binding,
                                                       logical::RelationPtr relation,
                                                       const AttributeSet& wanted, Found* found);

}  // namespace sql

#endif  // SQL_PLAN_PLACEMENT_H_
