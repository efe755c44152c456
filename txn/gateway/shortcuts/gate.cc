#include "txn/gateway/shortcuts/gate.h"

#include "runtime/base/status_macros.h"
#include "txn/shard/refusal.h"

namespace txn {

using runtime::Task;

void Gate::Speculate(const Speculation& speculation) {
  speculates_ = true;
  parts_.ahead.Speculate(speculation);
  parts_.following.Speculate(speculation);
  parts_.deferred.Stop();
}

bool Gate::IsDue(Effect effect) const {
  const ReadSet& reads = parts_.state.reads;
  switch (effect) {
    case Effect::kDrawnValue:
      // A leader lets a caller that may draw follow a commit only when its timestamp has passed.
      // The write lock of a kept row is not due: its shared lock orders the draw among writers.
      return parts_.ahead.owes_locks();
    case Effect::kRow:
    case Effect::kInterruption:
    case Effect::kLongWork:
      // A deferred row was true, and HoldsBack() keeps a block from showing one that is in doubt.
      return speculates_;
    case Effect::kError:
    case Effect::kNotice:
    case Effect::kLastingCall:
    case Effect::kOtherRead:
      break;
  }
  const bool defers = parts_.deferred.has_run() || reads.Count(Ground::kDeferred) > 0;
  return speculates_ || !parts_.following.rows().empty() || defers;
}

Task<absl::Status> Gate::Confirm() {
  AttemptState& state = parts_.state;
  CO_RETURN_IF_ERROR(CheckDraws());
  parts_.ahead.Stop();
  parts_.deferred.EndRun();
  CO_RETURN_IF_ERROR(co_await parts_.following.AwaitWriters());
  if (parts_.deferred.MustLock())
    CO_RETURN_IF_ERROR(co_await parts_.plain.Finish(absl::OkStatus()));
  if (state.reads.IsSpeculative()) {
    CO_RETURN_IF_ERROR(state.CheckOpen());
    state.times.Spend(TimelineStep::Kind::kSession);
    const absl::Status checked =
        co_await parts_.checker.Extend(Ground::kNone, kForGood, state.core.Deadline());
    CO_RETURN_IF_ERROR(co_await parts_.plain.Finish(checked));
  }
  // A routine may catch an error of this check, so the gate opens only after a success.
  speculates_ = false;
  co_return absl::OkStatus();
}

absl::Status Gate::CheckDraws() {
  if (!parts_.ahead.HasDrawn()) return absl::OkStatus();
  parts_.state.Probe("txn.drew_ahead_of_lock");
  return parts_.state.Fail(
      Refuse(Refusal::Kind::kAborted, "it has drawn a value before it had its locks"));
}

}  // namespace txn
