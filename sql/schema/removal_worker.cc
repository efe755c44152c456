#include "sql/schema/removal_worker.h"

#include <algorithm>
#include <vector>

#include "runtime/sleep.h"
#include "runtime/status_macros.h"
#include "sql/catalog/removals.h"
#include "sql/schema/row_work.h"
#include "truetime/truetime.h"

namespace sql {

using runtime::Duration;
using runtime::Task;
using runtime::operator""s;

namespace {

// The backoff after a failure. After kFailuresMax failures, the work waits for the next Wake().
constexpr Duration kPauseMin = 1s;
constexpr Duration kPauseMax = 60s;
constexpr int kFailuresMax = 100;

}  // namespace

void RemovalWorker::Wake() {
  again_ = true;
  if (running_ || scope_.closed()) return;
  running_ = true;
  scope_.Spawn(Run());
}

Task<void> RemovalWorker::Run() {
  Duration pause = kPauseMin;
  for (int failures = 0; again_ && failures < kFailuresMax;) {
    again_ = false;
    if ((co_await RemoveAll()).ok()) continue;
    again_ = true;
    ++failures;
    if (!(co_await runtime::SleepFor(pause)).ok()) break;
    pause = std::min(2 * pause, kPauseMax);
  }
  running_ = false;
}

Task<absl::Status> RemovalWorker::RemoveAll() {
  CO_ASSIGN_OR_RETURN(const std::vector<RemovedIndex> removals, co_await ReadRemovals(&gateway_));
  for (const RemovedIndex& removed : removals) {
    CO_RETURN_IF_ERROR(co_await truetime_.WaitUntilAfter(removed.from));
    CO_RETURN_IF_ERROR(co_await RemoveEntries(&gateway_, removed));
    CO_RETURN_IF_ERROR(co_await FinishRemoval(&gateway_, removed));
  }
  co_return absl::OkStatus();
}

}  // namespace sql
