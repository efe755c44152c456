#include "sql/engine/session/wait_watcher.h"

#include <algorithm>
#include <string>
#include <utility>

#include "runtime/tasks/sleep.h"
#include "sql/engine/frame/transaction/remedies.h"

namespace sql {

using runtime::Task;

WaitWatcher::Watch::Watch(WaitWatcher* watcher, FailingSession session,
                          runtime::MonotonicTime began)
    : watcher_(*watcher), session_(session), began_(began) {
  const SettingEffects& effects = watcher_.settings_.effects();
  for (const auto& timeout : {effects.lock_timeout, effects.statement_timeout}) {
    if (timeout) first_look_ = std::min(first_look_, began_ + *timeout / 2);
  }
  watcher_.watch_ = this;
  // The timer of an earlier statement will do, because Fire() starts it again.
  if (!watcher_.running() || watcher_.when() > first_look_)
    runtime::Executor::Current().StartTimer(watcher_, first_look_);
}

void WaitWatcher::Fire() {
  if (watch_ == nullptr) return;
  runtime::Executor& loop = runtime::Executor::Current();
  if (loop.Now() < watch_->first_look_) return loop.StartTimer(*this, watch_->first_look_);
  watch_->looks_.emplace(loop).Spawn(watch_->Look());
}

bool WaitWatcher::Watch::Stop() {
  watcher_.watch_ = nullptr;
  return looks_.has_value();
}

Task<void> WaitWatcher::Watch::Look() {
  runtime::Duration waited = first_look_ - began_;
  while ((co_await runtime::SleepUntil(began_ + waited)).ok()) {
    DescribedWait wait = co_await DescribeLockWait(session_);
    // A lookup that was cancelled may have found only a part.
    if (looks_->closed() && !found_.detail.empty()) break;
    if (!wait.detail.empty() || wait.for_idle_reader) found_ = wait;
    if (wait.for_idle_reader && waited >= kLongWait && !looks_->closed()) {
      if (watcher_.send_ == nullptr || !watcher_.settings_.effects().send_notices) break;
      ErrorReport notice{.sqlstate = "00000",
                         .message = "the statement is waiting for an idle transaction",
                         .detail = std::move(wait.detail),
                         .hint = DescribeRemedy(Remedy::kIdleReader, session_.record->database)};
      co_await watcher_.send_(std::move(notice));
      break;
    }
    waited = waited < kLongWait ? kLongWait : 2 * waited;
  }
}

absl::Status WaitWatcher::Watch::Explain(absl::Status error) const {
  const bool lock_timeout = !found_.detail.empty() && HasState(error, sqlstate::kLockNotAvailable);
  const bool behind_reader =
      found_.for_idle_reader &&
      (HasState(error, sqlstate::kLockNotAvailable) || HasState(error, sqlstate::kQueryCancelled));
  if (!lock_timeout && !behind_reader) return error;
  ErrorReport report = ReportOf(error);
  report.detail = found_.detail;
  if (behind_reader) report.hint = DescribeRemedy(Remedy::kIdleReader, session_.record->database);
  return SqlError(std::move(report));
}

}  // namespace sql
