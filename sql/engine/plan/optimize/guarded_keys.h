// Keeps the guards of a condition that becomes the key of a scan or a join.
//
// In `o.kind = 'ref' AND p.id = o.value::int`, a lookup of p computes o.value::int for each row of
// o before it tests anything else. The key therefore becomes CASE WHEN o.kind = 'ref' THEN
// o.value::int END. That is null, and so finds nothing, only where the conditions fail anyway.
#ifndef SQL_ENGINE_PLAN_OPTIMIZE_GUARDED_KEYS_H_
#define SQL_ENGINE_PLAN_OPTIMIZE_GUARDED_KEYS_H_

#include "sql/engine/plan/attribute.h"
#include "sql/engine/plan/conditions/conditions.h"

namespace sql {

// Whether the expression has a subquery, or calls anything but a comparison.
bool MayFail(const Expression& expression);

// `searched` are the attributes of the rows that are looked for. A value that may fail and is
// compared with them gets as its guards the earlier conditions that do not depend on them.
void GuardKeys(const AttributeSet& searched, Conditions* conditions);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_OPTIMIZE_GUARDED_KEYS_H_
