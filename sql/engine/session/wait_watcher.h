// WaitWatcher: finds out what a session's slow statement waits for, and tells the client (TX-WHY).
//
// It looks up the statement's row lock when half of a timeout has passed, after kLongWait, and then
// each time that the wait has doubled. The error of a timeout names what it has found. If the
// holder is an idle reader, the client also gets one notice with the remedy while it is waiting.
//
// Cost:        a quick statement starts no task, and seldom touches the timer.
// Owner:       a RequestRunner, on the session's loop.
#ifndef SQL_ENGINE_SESSION_WAIT_WATCHER_H_
#define SQL_ENGINE_SESSION_WAIT_WATCHER_H_

#include <chrono>
#include <functional>
#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "runtime/base/time.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "sql/engine/frame/settings/settings.h"
#include "sql/engine/frame/shared/error_names.h"
#include "sql/engine/types/error.h"

namespace sql {

class WaitWatcher final : private runtime::Timer {
 public:
  static constexpr runtime::Duration kLongWait = std::chrono::seconds(5);

  // Watches one statement, from its construction until Stop().
  class Watch {
   public:
    Watch(WaitWatcher* watcher, FailingSession session, runtime::MonotonicTime began);
    ~Watch() { Stop(); }
    Watch(const Watch&) = delete;
    Watch& operator=(const Watch&) = delete;

    // Returns whether the caller must await Close().
    bool Stop();
    runtime::Task<void> Close() { return looks_->Close(); }
    // Adds what was found to the error of a timeout or a cancellation.
    absl::Status Explain(absl::Status error) const;

   private:
    friend class WaitWatcher;

    runtime::Task<void> Look();

    WaitWatcher& watcher_;
    const FailingSession session_;
    const runtime::MonotonicTime began_;
    runtime::MonotonicTime first_look_ = began_ + kLongWait;
    std::optional<runtime::TaskScope> looks_;
    DescribedWait found_;
  };

  // `settings` must outlive this object.
  explicit WaitWatcher(const Settings* settings) : settings_(*settings) {}

  // `send` may be null.
  void OnLongWait(std::function<runtime::Task<void>(ErrorReport)> send) { send_ = std::move(send); }

 private:
  void Fire() override;

  const Settings& settings_;
  std::function<runtime::Task<void>(ErrorReport)> send_;
  Watch* watch_ = nullptr;
};

}  // namespace sql

#endif  // SQL_ENGINE_SESSION_WAIT_WATCHER_H_
