// Replayer::StepOfBlock: the step of a block that the client waits for, with its attempts.
//
// Owner:       one call of Replayer::Run(), on the session's loop.
#ifndef SQL_ENGINE_FRAME_STEP_OF_BLOCK_H_
#define SQL_ENGINE_FRAME_STEP_OF_BLOCK_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/replayer.h"
#include "sql/engine/frame/results/held_results.h"
#include "sql/engine/frame/running_step.h"
#include "sql/engine/frame/session_sequences.h"
#include "sql/engine/frame/transaction/kept_values.h"
#include "sql/engine/frame/transaction/transaction_block.h"
#include "sql/engine/frame/transaction/void_steps.h"

namespace sql {

class Replayer::StepOfBlock final : public RunningStep {
 public:
  // The pointers must outlive this object.
  StepOfBlock(Frame* caller, LoggedStep* step, ResultSink* sink, size_t traced_bytes)
      : RunningStep(caller, &step->inputs, sink, traced_bytes), step_(*step) {
    step_.settings = old_settings();
    if (!HasSteps(&block_.log())) session().sequences.BeginAttempt();
    if (step_.step.kind == BlockStep::Kind::kPortal) unused_work_ = step_.step.work;
  }

  runtime::Task<absl::Status> Try() override {
    return block_.loss().ok() ? RunOnce(&step_, &held_, &traced(), &summary_) : ReplayAndTry();
  }
  runtime::Task<absl::Status> Release() { return held_.Release(); }
  // Adds the step, which has ended with `status`, to the block's log.
  void Log(const absl::Status& status);

  // --- For a block that has given way; catch_up.cc ---

  // A step that streams its results cannot catch up afterwards, so call this before each step.
  static runtime::Task<absl::Status> CatchUpBefore(BlockStep::Kind kind, Frame* caller);
  // Takes the outcome of a step that has run in a snapshot, and returns the one for the client.
  runtime::Task<absl::Status> CatchUp(absl::Status outcome);
  // Explains the error for a name that may be newer than the snapshot.
  absl::Status WithHintOfOldCatalog(absl::Status error) const;

 private:
  // Whether the error comes from a timeout, a fault or a conflict, and so tells nothing about the
  // data. The step's writes are undone before the block goes on, so a replay can leave it out.
  static bool IsAccident(const absl::Status& error, runtime::Experiments* experiments);
  // Whether a replay would run any statement again.
  static bool HasSteps(BlockLog* log);

  std::optional<std::string> Obstacle() const override {
    return block_.log().obstacle() ? block_.log().obstacle() : RunningStep::Obstacle();
  }
  void Undo(const absl::Status& cause) override;
  absl::Status GiveUp(const absl::Status& cause, absl::string_view why) override {
    counters().impossible.Add();
    return RunningStep::GiveUp(cause, why);
  }
  Isolation isolation() const override { return transaction().isolation(); }
  Remedy RemedyForConflict() override { return RemedyForBlock(&block_.log(), step_); }

  // Runs this step or a logged one. `summary` receives all that it did besides results and writes.
  runtime::Task<absl::Status> RunOnce(LoggedStep* step, ResultSink* sink,
                                      const TracedResults* results, StepInputs::Summary* summary);
  runtime::Task<absl::Status> ReplayAndTry();
  runtime::Task<absl::Status> TryAfterReplay();
  // Whether the step can run once more, with any result.
  bool MayRunAnew(const absl::Status& outcome) const;
  // Replays the block in a new attempt. If that fails, it returns false and has changed nothing.
  runtime::Task<bool> ReplayBesideSnapshot();
  runtime::Task<absl::Status> RepeatStepsWithoutLongWaits();
  // These two fail with ABORTED, which is final if an outcome differs.
  runtime::Task<absl::Status> RepeatSteps();
  runtime::Task<absl::Status> Repeat(LoggedStep* step, KeptValues* values, VoidSteps* void_steps);
  // Does only what a rollback has left of the step.
  runtime::Task<absl::Status> LeaveOut(const LoggedStep* step);
  void Restore(const LoggedStep& step) const;

  SqlTransaction& transaction() const { return *block_.transaction(); }
  // Returns the version of the newest catalog, if the block has only read and a lease says which.
  std::optional<uint64_t> LeasedVersion() const;
  runtime::Experiments& experiments() const { return gateway().experiments(); }
  const ReplayCounters& counters() const { return session().database.shared().replay_counters(); }

  TransactionBlock& block_ = session().block;
  LoggedStep& step_;
  const bool had_begun_ = block_.begun();
  HeldResults held_{&traced(), kHeldBytesMax};
  StepInputs::Summary summary_;
  BlockStep::Work unused_work_;  // A copy, because the work of a portal remembers its first run.
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_STEP_OF_BLOCK_H_
