// Finds the equalities among the conditions of a join that can be its keys.
#ifndef SQL_ENGINE_PLAN_OPTIMIZE_JOIN_KEYS_H_
#define SQL_ENGINE_PLAN_OPTIMIZE_JOIN_KEYS_H_

#include <cstddef>
#include <optional>

#include "sql/engine/plan/attribute.h"
#include "sql/engine/plan/binding.h"
#include "sql/engine/plan/conditions/conditions.h"
#include "sql/engine/plan/trees/logical.h"

namespace sql {

bool IsEquality(const ExpressionPtr& condition);
// If the condition can be the key of a hash join, returns the position of its left operand. As in
// PostgreSQL, a call with effects runs for each pair of rows instead.
std::optional<size_t> LeftSideOfKey(const ExpressionPtr& condition, const AttributeSet& left,
                                    const AttributeSet& right);
// If the equalities cover a unique key of a table on either side, each row of the other side
// matches one row of that table. Returns the size of the largest such table, or 0 if there is none.
double KeyedTableRows(const Binding& binding, const Conditions& conditions);
// If the condition equates `column` with a column of `relation`, returns the latter, or else null.
const ExpressionPtr* OtherColumn(const ExpressionPtr& condition, Attribute column,
                                 const logical::Relation& relation);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_OPTIMIZE_JOIN_KEYS_H_
