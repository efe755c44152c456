// The part of planning ORDER BY that windows also need.
#ifndef SQL_ENGINE_PLAN_OPTIMIZE_SORT_PLANNER_H_
#define SQL_ENGINE_PLAN_OPTIMIZE_SORT_PLANNER_H_

#include <optional>

#include "sql/engine/plan/trees/logical.h"

namespace sql {

// Returns the hidden column under which an index of a table in `rows` has the value.
std::optional<Attribute> HiddenColumnFor(const ExpressionPtr& value,
                                         const logical::RelationPtr& rows);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_OPTIMIZE_SORT_PLANNER_H_
