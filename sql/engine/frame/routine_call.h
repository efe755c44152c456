// The one way to run a user's function or procedure: for a query, for CALL and for a trigger.
#ifndef SQL_ENGINE_FRAME_ROUTINE_CALL_H_
#define SQL_ENGINE_FRAME_ROUTINE_CALL_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/tasks/task.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/frame/session_state.h"
#include "sql/engine/types/datum.h"

namespace sql {

class Frame;
struct BoundStatement;

struct RoutineCall {
  // The routine, and the types of this call (sql/engine/expression/routine_function.h).
  const Function* function = nullptr;
  Row arguments = {};  // One for each input parameter.
};

// Runs the routine in a frame of its own, with its SET clauses and, for SECURITY DEFINER, as its
// owner. The routine is a part of the caller's transaction, if the caller has one.
//
// Result:      a value of the type Function::result, or for a set an Array of such values. That of
//              a `void` function is ignored.
// Errors:      54001 if calls nest too deeply, and those of the body.
runtime::Task<absl::StatusOr<Datum>> RunRoutine(Frame* caller, RoutineCall call);

// Applies the SET clauses of a routine, until it is destroyed. The frame's user needs the right to.
class RoutineSettings {
 public:
  // Both arguments must outlive this object.
  RoutineSettings(const Frame* frame, const std::vector<Routine::Setting>* settings);
  ~RoutineSettings();
  RoutineSettings(const RoutineSettings&) = delete;
  RoutineSettings& operator=(const RoutineSettings&) = delete;

  absl::Status Apply();

 private:
  const Frame& frame_;
  SessionState& session_;
  const std::vector<Routine::Setting>& settings_;
  Settings::Mark before_;
  std::vector<std::string> applied_;
};

// These give the error 0A000 for a command in a routine that is not volatile.
absl::Status CheckInStableRoutine(const BoundStatement& statement);
absl::Status WriteInStableRoutine(absl::string_view command);

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_ROUTINE_CALL_H_
