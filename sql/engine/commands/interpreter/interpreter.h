// Interpreter: runs the PL/pgSQL routines and DO blocks of a session, and keeps their programs.
//
// Owner:       SessionCommands.
// Bounds:      the number of kept programs is limited.
// Concurrency: the session's loop.
#ifndef SQL_ENGINE_COMMANDS_INTERPRETER_INTERPRETER_H_
#define SQL_ENGINE_COMMANDS_INTERPRETER_INTERPRETER_H_

#include <map>
#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/commands/cursors/portals.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/routine_call.h"

namespace sql::plpgsql {

// These are defined in machine.h.
struct Compiled;
struct MachineSession;

class Interpreter {
 public:
  explicit Interpreter(Portals* portals);

  // Reports syntax errors and unknown types, as CREATE FUNCTION does.
  static absl::Status Check(Frame* frame, const Function& function);
  // Whether a procedure may end its transaction, or must for another reason not run as one step.
  absl::StatusOr<bool> ControlsSession(const Frame& frame, const Function& procedure);

  // If the frame has no transaction, the body runs in the open block, or in a new one that it
  // commits at its end. Each of its statements is then a step of that block.
  runtime::Task<absl::StatusOr<Datum>> RunBody(Frame* frame, RoutineCall* call);
  runtime::Task<absl::Status> RunDo(Frame* frame, ResultSink* sink);

 private:
  using CompiledPtr = std::shared_ptr<const Compiled>;

  absl::StatusOr<CompiledPtr> Find(const Frame& frame, const Function& function, TableId table);
  runtime::Task<absl::Status> RunDoBlock(CompiledPtr block, Frame* frame, ResultSink* sink);

  std::shared_ptr<MachineSession> session_;
  // A trigger function has a program for each table, because its plans depend on the row type.
  std::map<std::pair<ObjectId, TableId>, CompiledPtr> programs_;
};

}  // namespace sql::plpgsql

#endif  // SQL_ENGINE_COMMANDS_INTERPRETER_INTERPRETER_H_
