// RunningStep: the attempts of the step that a client waits for (txn/gateway/attempts.h). It knows
// what the client has seen of them, and takes back what an aborted one has done to the session.
//
// A step of a block replays the block before it runs again (replayer.h). A lone statement is a
// block of one step: it has nothing to replay, and each attempt ends with the commit (transact.h).
//
// Results:     up to kHeldBytesMax of a step's results wait for its end, and may change until then.
//              Those that were sent must come again.
// Concurrency: the session's loop.
#ifndef SQL_ENGINE_FRAME_RUNNING_STEP_H_
#define SQL_ENGINE_FRAME_RUNNING_STEP_H_

#include <cstddef>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/results/traced_results.h"
#include "sql/engine/frame/transaction/remedies.h"
#include "sql/engine/frame/transaction/step_inputs.h"
#include "txn/gateway/attempts.h"

namespace sql {

inline constexpr size_t kHeldBytesMax = 1 << 20;

class RunningStep : public txn::Attempts {
 protected:
  // The arguments must outlive this object. Tracing stops after `traced_bytes` of results.
  RunningStep(Frame* caller, StepInputs::Record* inputs, ResultSink* sink, size_t traced_bytes);
  ~RunningStep() = default;

  std::optional<std::string> Obstacle() const override;
  void Undo(const absl::Status& cause) override;
  absl::Status GiveUp(const absl::Status& cause, absl::string_view why) override;

  // Returns a final abort if the attempt has ended without the results that the client already has.
  // Otherwise it returns `outcome`.
  absl::Status CheckCaughtUp(absl::Status outcome);
  // Returns `cause` as a final abort, with what the client should learn about it.
  absl::Status Stop(const absl::Status& cause, absl::string_view why);
  void ForgetNotices() const;
  // Does what Undo() does, but leaves the sequence values, which belong to all steps of a block.
  void UndoOwnEffects();

  virtual Isolation isolation() const = 0;
  virtual Remedy RemedyForConflict() = 0;

  Frame& caller() const { return caller_; }
  SessionState& session() const { return caller_.session(); }
  StepInputs::Record& inputs() const { return inputs_; }
  TracedResults& traced() { return traced_; }
  const TracedResults& traced() const { return traced_; }
  // The settings from before the step.
  const Settings::Mark& old_settings() const { return old_settings_; }
  // Why the previous attempt was aborted.
  const absl::Status& cause() const { return cause_; }
  void set_cause(const absl::Status& cause) { cause_ = cause; }

 private:
  Frame& caller_;
  StepInputs::Record& inputs_;
  TracedResults traced_;
  const Settings::Mark old_settings_;
  const size_t old_notices_;
  absl::Status cause_;
};

// Adds what a RunningStep has noted in `original` to the error that was derived from it.
absl::Status WithReplayOutcome(absl::Status error, const absl::Status& original);

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_RUNNING_STEP_H_
