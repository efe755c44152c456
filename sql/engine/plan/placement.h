// Puts the subqueries and set-returning functions of a SELECT into its logical tree.
//
// The binder collects them in a Found. Each clause takes out those that it needs, so each of them
// runs once per row and as late as possible.
#ifndef SQL_ENGINE_PLAN_PLACEMENT_H_
#define SQL_ENGINE_PLAN_PLACEMENT_H_

#include "absl/status/statusor.h"
#include "sql/engine/plan/bind/expression_binder.h"

namespace sql {

// Returns `wanted` plus the attributes used by the subqueries and functions that produce it.
AttributeSet DependenciesOf(const Found& found, AttributeSet wanted);
// The columns of the set-returning functions that are not placed yet.
AttributeSet RowFunctionColumns(const Found& found);

// Adds to `relation` the subqueries that `wanted` depends on.
logical::RelationPtr PlaceSubqueries(logical::RelationPtr relation, const AttributeSet& wanted,
                                     Found* found);
// Adds to `relation` the set-returning functions that `wanted` depends on. Rows keep their order.
// Functions at the same nesting depth advance in lockstep, and shorter results are padded with
// nulls.
absl::StatusOr<logical::RelationPtr> PlaceRowFunctions(Binding* binding,
                                                       logical::RelationPtr relation,
                                                       const AttributeSet& wanted, Found* found);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_PLACEMENT_H_
