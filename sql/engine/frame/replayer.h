// Replayer: runs the steps of a session's transaction block, and replays the block when an attempt
// is aborted (TX-REPLAY).
//
// A replay starts a new attempt of the same age, and repeats each logged step with its settings and
// the inputs that it may keep (kept_values.h). It may leave out steps that the client has rolled
// back (void_steps.h). If every outcome is the same, the client cannot tell the attempts apart, and
// the aborted step is tried again (running_step.h). Otherwise that step fails, and the error says
// why.
//
// A block that has only read is not aborted, but goes on as a snapshot (TX-GIVE-WAY). It then tries
// a replay too, and keeps the snapshot if that fails.
//
// Concurrency: the session's loop, one step at a time.
#ifndef SQL_ENGINE_FRAME_REPLAYER_H_
#define SQL_ENGINE_FRAME_REPLAYER_H_

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/results/result_sink.h"
#include "sql/engine/frame/transaction/block_log.h"
#include "sql/engine/plan/planned_statement.h"

namespace sql {

struct SessionState;

class Replayer {
 public:
  explicit Replayer(SessionState* session) : session_(*session) {}

  // The block must be open and not failed. `sink` may be null if the step has no results.
  runtime::Task<absl::Status> Run(Frame* caller, BlockStep step, ResultSink* sink);
  // Tells which plan the running step uses. Does nothing outside a step.
  void NotePlan(const PlannedStatement& plan);
  // Whether `query` may follow proposed commits (TX-FOLLOW-BLOCK). It must be the running step's
  // own statement, so that no handler sees its error before those commits have ended. And a replay
  // must be possible, in case they fail.
  bool MayFollow(const BoundStatement* query) const;

 private:
  class StepOfBlock;

  SessionState& session_;
  LoggedStep* running_ = nullptr;
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_REPLAYER_H_
