// RoutineReach: what a routine may touch besides its arguments, judged by the words of its body and
// of the routines, views and policies that it reaches. In doubt, the answer is that it may.
#ifndef SQL_ENGINE_PLAN_WRITE_ROUTINE_REACH_H_
#define SQL_ENGINE_PLAN_WRITE_ROUTINE_REACH_H_

#include <string_view>

#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/plan/binding.h"

namespace sql {

struct RoutineReach {
  // The routine may use a table, a cursor or a built-in function that waits.
  bool outside = false;
  // It may call nextval(), currval(), lastval() or setval().
  bool sequences = false;
  // It may call a volatile built-in function, such as random() or nextval().
  bool varies = false;
  // It may change or lock rows, run a command, or call a built-in function that DoesMoreThanRead().
  bool writes = false;
  // The routine is volatile, or names a volatile routine or a built-in function that writes rows.
  // A call inside the string of an EXECUTE is not seen.
  bool names_writer = false;
  // Its text has SET, RESET, EXECUTE or set_config(). Unlike the others, this is false in doubt.
  bool settings = false;
};

// The names are looked up in the binding's catalog, so a change of a routine outdates the plan.
RoutineReach ReachOf(const Routine& routine, Binding* binding);

// Whether this is the name of one of the four functions above.
bool IsSequenceFunction(std::string_view name);
// Whether a built-in function does more than read, as lo_put(), nextval() and pg_notify() do.
bool DoesMoreThanRead(const Function& function);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_WRITE_ROUTINE_REACH_H_
