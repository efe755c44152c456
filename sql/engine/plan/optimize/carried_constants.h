// Carries constants through joins: a.x = 7 and a.x = b.y imply b.y = 7.
#ifndef SQL_ENGINE_PLAN_OPTIMIZE_CARRIED_CONSTANTS_H_
#define SQL_ENGINE_PLAN_OPTIMIZE_CARRIED_CONSTANTS_H_

#include "sql/engine/plan/attribute.h"
#include "sql/engine/plan/conditions/conditions.h"

namespace sql {

// Returns the further equalities that `conditions` imply for columns of `target`. A constant is any
// value that reads none of `joined`, the attributes of all inputs of the join.
Conditions CarryConstants(const Conditions& conditions, const AttributeSet& joined,
                          const AttributeSet& target);

// Returns what the conditions above a full join imply for its side with the attributes `side`.
// They reach it through the merged columns of USING. `on` are the conditions of the join.
Conditions CarryIntoFullJoin(const Conditions& above, const Conditions& on,
                             const AttributeSet& side, const AttributeSet& other);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_OPTIMIZE_CARRIED_CONSTANTS_H_
