// Carries constants through joins: a.x = 7 and a.x = b.y imply b.y = 7.
#ifndef SQL_PLAN_OPTIMIZE_CARRIED_CONSTANTS_H_
#define SQL_PLAN_OPTIMIZE_CARRIED_CONSTANTS_H_

#include "sql/plan/attribute.h"
#include "sql/plan/conditions.h"

namespace sql {

// Returns the further equalities that `conditions` imply for columns of `target`. A constant is any
// value that reads none of `joined`, the attributes of all inputs of the join.
Conditions CarryConstants(const Conditions& conditions, const AttributeSet& joined,
                          const AttributeSet& target);

}  // namespace sql

#endif  // SQL_PLAN_OPTIMIZE_CARRIED_CONSTANTS_H_
