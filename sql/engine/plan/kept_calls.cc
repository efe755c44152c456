#include "sql/engine/plan/kept_calls.h"

#include "sql/engine/expression/setting_calls.h"
#include "sql/engine/plan/binding.h"
#include "sql/engine/plan/planned_statement.h"
#include "sql/engine/plan/rewrites.h"
#include "sql/engine/plan/write/routine_reach.h"

namespace sql {

// Precondition: the routine is immutable, or it is stable and the statement changes no setting.
//
// Applications also declare routines STABLE that draw a random number or an id, and PostgreSQL
// calls these for each row of a result. Only a condition relies on such a declaration, as an index
// scan does in PostgreSQL. The same holds in a cursor, between whose fetches a setting may change.
KeptCalls KeptCallsOf(const PlannedStatement& statement, Binding* binding) {
  KeptCalls kept;
  if (!binding->estimator().Allows(PlanRewrite::kCallOnce)) return kept;
  KeptCalls stable;
  bool is_steady = !statement.row_by_row;
  for (const Function* const called : statement.called) {
    if (called->routine == nullptr) {
      is_steady = is_steady && !ChangesSetting(*called);
    } else if (called->volatility == Volatility::kImmutable) {
      if (!called->returns_set) kept.anywhere.push_back(called);
    } else if (called->volatility == Volatility::kVolatile) {
      is_steady = false;
    } else if (is_steady) {
      const RoutineReach reach = ReachOf(*called->routine, binding);
      is_steady = !reach.settings;
      const bool may_vary = reach.varies || binding->cursor().query != nullptr;
      if (!called->returns_set)
        (may_vary ? stable.in_conditions : stable.anywhere).push_back(called);
    }
  }
  if (!is_steady) return kept;
  stable.anywhere.insert(stable.anywhere.end(), kept.anywhere.begin(), kept.anywhere.end());
  return stable;
}

}  // namespace sql
