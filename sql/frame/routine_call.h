// The one way to run a user's function or procedure: for a query, for CALL and for a trigger.
#ifndef SQL_FRAME_ROUTINE_CALL_H_
#define SQL_FRAME_ROUTINE_CALL_H_

#include "absl/status/statusor.h"
#include "runtime/task.h"
#include "sql/expression/function.h"
#include "sql/types/datum.h"

namespace sql {

class Frame;
struct TriggerData;

struct RoutineCall {
  // The routine, and the types of this call (sql/expression/routine_function.h).
  const Function* function = nullptr;
  Row arguments = {};                    // One for each input parameter.
  const TriggerData* trigger = nullptr;  // Set if a trigger has fired.
};

// Runs the routine in a frame of its own, with its SET clauses and, for SECURITY DEFINER, as its
// owner. The routine is a part of the caller's transaction, if the caller has one.
//
// Result:      a value of the type Function::result, or for a set an Array of such values. That of
//              a `void` function is ignored.
// Errors:      54001 if calls nest too deeply, and those of the body.
runtime::Task<absl::StatusOr<Datum>> RunRoutine(Frame* caller, RoutineCall call);

}  // namespace sql

#endif  // SQL_FRAME_ROUTINE_CALL_H_
