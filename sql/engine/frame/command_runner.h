// CommandRunner: how a frame reaches the statements that are not queries, and the objects that they
// leave in a session, such as cursors. sql/engine/commands implements it, once for each session.
#ifndef SQL_ENGINE_FRAME_COMMAND_RUNNER_H_
#define SQL_ENGINE_FRAME_COMMAND_RUNNER_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/results/result_sink.h"

namespace sql {

class Frame;
struct CursorRow;    // Defined in bound_statement.h.
struct RoutineCall;  // Defined in routine_call.h.

class CommandRunner {
 public:
  virtual ~CommandRunner() = default;

  // These run and describe the frame's statement, which is not a query.
  virtual runtime::Task<absl::Status> Run(Frame* frame, ResultSink* sink) = 0;
  virtual runtime::Task<absl::StatusOr<StatementDescription>> Describe(Frame* frame) = 0;
  // Runs the code of a routine, in the frame that RunRoutine() has made for it.
  virtual runtime::Task<absl::StatusOr<Datum>> RunBody(Frame* frame, RoutineCall* call) = 0;

  virtual CursorRow RowUnderCursor(const Frame& frame, const std::string& name) = 0;

  // A query in `frame` is about to change rows. Open portals must not see that.
  virtual void BeforeWrite(Frame* frame) = 0;
  // The block is about to commit. Reads the rest of WITH HOLD cursors, and closes other portals.
  virtual runtime::Task<absl::Status> BeforeBlockCommit(Frame* frame) = 0;
  // Carries out the ON COMMIT clauses of temporary tables, in the frame's transaction. It is called
  // only if the session has a temporary schema.
  virtual runtime::Task<absl::Status> RunOnCommitActions(Frame* frame) = 0;
  virtual void AfterBlockCommit() = 0;
  // Closes the portals that no commit has kept.
  virtual void ClosePortals() = 0;
  // Closes the portals that were made since the savepoint with this number.
  virtual void RollBackTo(uint64_t savepoint) = 0;
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_COMMAND_RUNNER_H_
