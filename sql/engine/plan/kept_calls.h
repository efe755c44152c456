// KeptCalls: the routines whose results a run may keep for its later rows.
//
// The evaluator keeps the last result of each call whose arguments read no column. It makes the
// call when the first row reaches it, so a call that no row needs neither runs nor fails.
#ifndef SQL_ENGINE_PLAN_KEPT_CALLS_H_
#define SQL_ENGINE_PLAN_KEPT_CALLS_H_

#include <algorithm>
#include <vector>

#include "sql/engine/expression/function.h"

namespace sql {

class Binding;
struct PlannedStatement;

struct KeptCalls {
  std::vector<const Function*> anywhere = {};
  std::vector<const Function*> in_conditions = {};  // Their other calls run for each row.

  bool Has(const Function& function, bool in_condition) const {
    return std::ranges::count(anywhere, &function) > 0 ||
           (in_condition && std::ranges::count(in_conditions, &function) > 0);
  }
};

// The statement must have its calls and its order of writes.
KeptCalls KeptCallsOf(const PlannedStatement& statement, Binding* binding);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_KEPT_CALLS_H_
