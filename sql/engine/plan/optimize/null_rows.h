// What expressions do on the rows that an outer join fills with nulls.
//
// A witness of a side of such a join is a column that is null in exactly these rows. With one, a
// computed column of that side can be computed above the join (delayed_columns.h).
#ifndef SQL_ENGINE_PLAN_OPTIMIZE_NULL_ROWS_H_
#define SQL_ENGINE_PLAN_OPTIMIZE_NULL_ROWS_H_

#include "sql/engine/plan/attribute.h"
#include "sql/engine/plan/conditions/conditions.h"
#include "sql/engine/plan/trees/logical.h"

namespace sql {

ExpressionPtr IsNotNull(const ExpressionPtr& value);

// Whether a condition does not hold where all of `attributes` are null.
bool RejectsNulls(const ExpressionPtr& condition, const AttributeSet& attributes);
// Whether a value is null, without an error, where all of `side` is null.
bool VanishesWith(const ExpressionPtr& value, const AttributeSet& side);

// Returns a witness of `side`, or null. `matched` are conditions that hold for each row of that
// side which the join returns.
ExpressionPtr WitnessOf(const logical::RelationPtr& side, const Conditions& matched);
// Returns CASE WHEN witness IS NOT NULL THEN value END.
ExpressionPtr OnlyWithWitness(const ExpressionPtr& witness, const ExpressionPtr& value);
// Undoes OnlyWithWitness() within `condition`, for a join that fills `side` with no nulls.
ExpressionPtr WithoutWitnesses(const ExpressionPtr& condition, const logical::Relation& side,
                               const Conditions& matched);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_OPTIMIZE_NULL_ROWS_H_
