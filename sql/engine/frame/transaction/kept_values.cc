#include "sql/engine/frame/transaction/kept_values.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/world/experiments.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/layout/local_reads.h"
#include "sql/engine/frame/features.h"
#include "sql/engine/frame/settings/exact_time.h"
#include "sql/engine/frame/transaction/lock_marks.h"
#include "txn/gateway/transaction.h"
#include "txn/kernel/lock.h"

namespace sql {

using runtime::Task;

KeptValues::KeptValues(LoopShared* database, BlockLog* log, LoggedStep* running, bool guards_locks)
    : database_(*database) {
  for (LoggedStep& step : log->steps()) {
    if (!step.action.apply) steps_.push_back(&step);
  }
  steps_.push_back(running);
  if (database_.world().experiments().Without("TX-REPLAY/values")) return;
  kept_ = steps_.size();
  size_t first_read = kept_;
  size_t first_lock = kept_;
  size_t shown = 0;
  for (size_t i = 0; i < steps_.size(); ++i) {
    const StepInputs::Record& inputs = steps_[i]->inputs;
    if (!inputs.reads.empty()) first_read = std::min(first_read, i);
    // A lock is guarded only from the end of its step.
    const bool guarded =
        guards_locks && !inputs.reads.unlisted && !inputs.has_values() && steps_[i] != running;
    if (inputs.reads.untraced && !guarded) first_lock = std::min(first_lock, i);
    if (steps_[i]->shows_values) shown = i + 1;
    for (const StepInputs::Call& call : inputs.calls) last_calls_[call.counter] = i;
  }
  ForgetFrom(std::min(first_lock, std::max(first_read, shown)));
}

// The values go at once, because the replay may be aborted before it reaches their steps.
void KeptValues::ForgetFrom(size_t first) {
  if (first >= kept_) return;
  // The statements of one request share their start. Nothing comes before the first request.
  const int64_t first_start = steps_.front()->statement_start;
  int64_t used_start = first_start;
  for (size_t i = 0; i < first; ++i) {
    if (steps_[i]->inputs.uses_statement_start) used_start = steps_[i]->statement_start;
  }
  for (size_t i = first; i < steps_.size(); ++i) {
    LoggedStep& step = *steps_[i];
    step.inputs.ForgetValues();
    step.needs_new_start =
        step.statement_start != first_start && step.statement_start != used_start;
  }
  kept_ = first;
}

void KeptValues::BeginStep() {
  const LoggedStep& step = *steps_[begun_];
  had_values_ = step.inputs.has_values();
  old_reads_ = step.inputs.reads;
  if (step.needs_new_start) {
    const int64_t old_start = step.statement_start;
    const int64_t now = ToTimestamptz(database_.Now());
    for (size_t i = begun_; i < steps_.size() && steps_[i]->statement_start == old_start; ++i) {
      steps_[i]->statement_start = now;
      steps_[i]->needs_new_start = false;
    }
  }
  ++begun_;
}

Task<absl::StatusOr<KeptValues::Verdict>> KeptValues::EndStep(absl::Status stopped,
                                                              StepInputs::Summary summary,
                                                              SqlTransaction* transaction) {
  const size_t index = begun_ - 1;
  LoggedStep& step = *steps_[index];
  if (!stopped.ok()) {
    step.inputs.reads = old_reads_;
    if (summary.drew_anew) {
      ForgetFrom(index);
      step.inputs.ForgetValues();
    }
    co_return stopped;
  }
  if (index < kept_) {
    for (txn::Key& key : summary.locked_rows) locked_rows_.push_back(std::move(key));
    bool changed = step.inputs.reads != old_reads_;
    if (had_values_ && !changed) {
      CO_ASSIGN_OR_RETURN(changed,
                          co_await WereRowsHeld(std::exchange(locked_rows_, {}), step.drawn_after,
                                                transaction, Holders::kDrawing));
    }
    if (had_values_ && changed) {
      ForgetFrom(index);
      co_return Verdict::kTooOld;
    }
    if (changed || summary.drew_anew) ForgetFrom(index + 1);
  }
  for (const std::string& counter : summary.counters_used) {
    const auto call = last_calls_.find(counter);
    if (call == last_calls_.end() || call->second < index) continue;
    ForgetFrom(index);
    step.inputs.ForgetValues();
    co_return Verdict::kTooNew;
  }
  co_return Verdict::kRight;
}

// Equal rows are not enough here: others may have changed a row, and have changed it back.
Task<absl::StatusOr<bool>> KeptValues::WereRowsHeld(std::vector<txn::Key> keys,
                                                    runtime::Timestamp since,
                                                    SqlTransaction* transaction, Holders holders) {
  if (keys.empty()) co_return false;
  if (!database_.world().level().Allows(runtime::feature::kIsolationLevels)) co_return true;
  std::ranges::sort(keys);
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  txn::ReadQuery query{.keys = keys, .changed_since = since};
  const absl::StatusOr<txn::ReadResult> written =
      co_await transaction->underlying().Read(std::move(query));
  if (absl::IsOutOfRange(written.status())) co_return true;  // The history is gone.
  CO_RETURN_IF_ERROR(written.status());
  if (written->changed.has_value()) co_return true;
  for (const txn::Key& key : keys) {
    // Such a table gets no marks, so another transaction may have locked any of its rows.
    if (HasLocalReads(transaction->committed_catalog(), TableOfKey(key))) co_return true;
  }
  absl::StatusOr<bool> marked = co_await HasLockMarks(&database_, std::move(keys), since, holders);
  if (absl::IsOutOfRange(marked.status())) co_return true;
  co_return marked;
}

}  // namespace sql
