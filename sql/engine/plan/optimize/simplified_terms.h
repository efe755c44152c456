// Prepares the conditions of one step: folds them, gives them their normal form, and takes the
// common terms out of ORs.
#ifndef SQL_ENGINE_PLAN_OPTIMIZE_SIMPLIFIED_TERMS_H_
#define SQL_ENGINE_PLAN_OPTIMIZE_SIMPLIFIED_TERMS_H_

#include <vector>

#include "sql/engine/plan/attribute.h"
#include "sql/engine/plan/conditions/conditions.h"
#include "sql/engine/plan/estimates/estimates.h"

namespace sql {

// Returns the terms of the conditions, in the order in which to test them. `tables` have the
// columns of the scans that the step reads directly. Only NOT IN is no filter: it tells null from
// false.
Conditions SimplifiedTerms(const Conditions& conditions, const Estimator& estimator,
                           const std::vector<AttributeSet>& tables = {}, bool is_filter = true);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_OPTIMIZE_SIMPLIFIED_TERMS_H_
