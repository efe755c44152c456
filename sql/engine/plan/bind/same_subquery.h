// Recognizes a subquery that is written twice, such as in the select list and in GROUP BY.
#ifndef SQL_ENGINE_PLAN_BIND_SAME_SUBQUERY_H_
#define SQL_ENGINE_PLAN_BIND_SAME_SUBQUERY_H_

#include "sql/engine/plan/binding.h"
#include "sql/engine/plan/trees/logical.h"

namespace sql {

// Whether both have the same steps and expressions apart from the numbers of their own attributes,
// and call no volatile function. They then give the same value for every outer row.
bool SameSubquery(Binding* binding, const logical::Subquery& a, const logical::Subquery& b);
// Whether two runs for the same outer row may differ.
bool IsVolatileSubquery(Binding* binding, const logical::Subquery& subquery);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_BIND_SAME_SUBQUERY_H_
