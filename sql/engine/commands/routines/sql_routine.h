// Runs and checks the bodies of routines in the language SQL, and of aggregates.
#ifndef SQL_ENGINE_COMMANDS_ROUTINES_SQL_ROUTINE_H_
#define SQL_ENGINE_COMMANDS_ROUTINES_SQL_ROUTINE_H_

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/routine_call.h"

namespace sql {

// `frame` is the one that RunRoutine() has made.
runtime::Task<absl::StatusOr<Datum>> RunSqlRoutine(Frame* frame, RoutineCall* call);
// Checks a new body. `function` has the declared types.
absl::Status CheckSqlRoutine(Frame* frame, const Function& function);

// Returns the state of an aggregate after all rows. The only argument is the array in which its
// accumulator has collected them (sql/engine/plan/bind/routine_aggregate.h).
runtime::Task<absl::StatusOr<Datum>> RunTransitions(Frame* frame, RoutineCall* call);

}  // namespace sql

#endif  // SQL_ENGINE_COMMANDS_ROUTINES_SQL_ROUTINE_H_
