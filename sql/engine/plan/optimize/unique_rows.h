// What follows from equal keys: that a relation has at most one row for given values, or that a
// condition treats a group of rows alike.
//
// A value is given if it reads no attribute of the relation. The proofs rest on unique indexes,
// GROUP BY and DISTINCT. A deferrable key proves nothing, because it may have duplicates.
#ifndef SQL_ENGINE_PLAN_OPTIMIZE_UNIQUE_ROWS_H_
#define SQL_ENGINE_PLAN_OPTIMIZE_UNIQUE_ROWS_H_

#include <vector>

#include "sql/engine/plan/binding.h"
#include "sql/engine/plan/conditions/conditions.h"
#include "sql/engine/plan/trees/logical.h"

namespace sql {

// Whether at most one row of the relation satisfies the conditions.
bool HasOneRowAtMost(const Binding& binding, const logical::Relation& relation,
                     const Conditions& conditions);

// Whether `value` is equal in all rows of the relation.
bool IsSameInAllRows(const logical::Relation& relation, const ExpressionPtr& value);

// Whether a condition may hold for one of two rows whose `keys` are equal, but not for the other.
// For example, scale(n) = 1 tells 1.0 from 1.00. A comparison of the key itself does not.
bool TellsEqualKeysApart(const ExpressionPtr& condition, const AttributeSet& keys);
// Whether a condition keeps or drops all rows with equal `keys` together. It then reads a key, and
// none of the attributes `all` outside the keys.
bool DependsOnlyOnKeys(const ExpressionPtr& condition, const std::vector<ExpressionPtr>& keys,
                       AttributeSet all);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_OPTIMIZE_UNIQUE_ROWS_H_
