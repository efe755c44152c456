// The built-in functions that change a setting of the session.
//
// Later calls of the same statement can see the change, so the number and order of these calls
// show. Plans therefore place them like calls that wait (Waits() in expression.h).
#ifndef SQL_ENGINE_EXPRESSION_SETTING_CALLS_H_
#define SQL_ENGINE_EXPRESSION_SETTING_CALLS_H_

#include "sql/engine/expression/function.h"

namespace sql {

inline bool ChangesSetting(const Function& function) {
  return function.volatility == Volatility::kVolatile && function.routine == nullptr &&
         (function.name == "set_config" || function.name == "set_limit");
}

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_SETTING_CALLS_H_
