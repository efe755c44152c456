#include "sql/plan/kept_calls.h"

#include "sql/expression/setting_calls.h"
#include "sql/plan/binding.h"
#include "sql/plan/planned_statement.h"
#include "sql/plan/rewrites.h"
#include "sql/plan/write/routine_reach.h"

namespace sql {

// Precondition: the routine is immutable, or it is stable and the statement changes no setting.
//
// Applications also declare routines STABLE that draw a random number or an id, and PostgreSQL
// calls these for each row of a result. Only a condition relies on such a declaration, as an index
// scan does in PostgreSQL. The same holds in a cursor, between whose fetches a setting may change.
KeptCalls KeptCallsOf(const PlannedStatement& statement, Binding* binding) {
  KeptCalls kept;
  if (!binding->estimator().Allows(PlanRewrite::kCallOnce)) return kept;
  const auto may_set = [](const Function* called) {
    return ChangesSetting(*called) ||
           (called->routine != nullptr && called->volatility == Volatility::kVolatile);
  };
  const bool is_steady = !statement.row_by_row && std::ranges::none_of(statement.called, may_set);
  for (const Function* const called : statement.called) {
    if (called->routine == nullptr || called->returns_set) continue;
    if (called->volatility == Volatility::kImmutable) {
      kept.anywhere.push_back(called);
    } else if (called->volatility == Volatility::kStable && is_steady) {
      const bool may_vary =
          binding->cursor().query != nullptr || ReachOf(*called->routine, binding).varies;
      (may_vary ? kept.in_conditions : kept.anywhere).push_back(called);
    }
  }
  return kept;
}

}  // namespace sql
