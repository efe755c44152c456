#include "simulation/nodes/overload/watched_session.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/check.h"
#include "sql/engine/frame/results/first_value.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/session/database.h"
#include "sql/engine/types/error.h"

namespace simulation {
namespace {

sql::SessionOptions LoginOfWatched(const WatchedSession::Options& options) {
  constexpr std::chrono::milliseconds kUnit(1);
  return {.user = options.role,
          .settings = {{"isochron.priority", runtime::kPriorityNames[options.priority]},
                       {"isochron.queue_timeout", absl::StrCat(options.queue_timeout / kUnit)},
                       {"statement_timeout", absl::StrCat(options.statement_timeout / kUnit)}}};
}

runtime::Duration PatienceOfWatched(const WatchedSession::Options& options) {
  if (options.statement_timeout == runtime::Duration(0)) return options.queue_timeout;
  return std::min(options.queue_timeout, options.statement_timeout * 3 / 4);
}

}  // namespace

void GateWatcher::Look() {
  const runtime::MonotonicTime now = universe_.now();
  for (WatchedSession* const session : sessions_) session->Look(now);
}

runtime::Duration GateWatcher::StartBatch() {
  const auto found =
      std::ranges::find(sessions_, runtime::CurrentAccount(), &WatchedSession::account_);
  if (found == sessions_.end()) return {};
  (*found)->passage_.started = true;
  return std::exchange((*found)->work_, {});
}

WatchedSession::WatchedSession(std::shared_ptr<GateWatcher> watcher, sql::Database* database,
                               const Options& options)
    : watcher_(std::move(watcher)), options_(options), session_(database, LoginOfWatched(options)) {
  CHECK(session_.opened().ok()) << session_.opened();
  const sql::NodeShared::LoopPart& part = database->core().shared().PartOfThisLoop();
  record_ = part.sessions.at(session_.process_id());
  account_ = part.accounts.at(session_.process_id());
  watcher_->sessions_.push_back(this);
}

WatchedSession::~WatchedSession() { std::erase(watcher_->sessions_, this); }

runtime::Task<absl::Status> WatchedSession::Run(std::string text, runtime::Duration work) {
  const runtime::MonotonicTime now = watcher_->universe_.now();
  passage_ = {options_.priority, options_.role, PatienceOfWatched(options_), now, now};
  work_ = work;
  sql::FirstValue result;
  const absl::Status status = co_await session_.Run(std::move(text), &result);
  Look(watcher_->universe_.now());
  if (status.ok()) co_return status;
  passage_.refused = sql::ReportOf(status).message.starts_with("the node is overloaded");
  co_await session_.Failed();
  co_return status;
}

void WatchedSession::Look(runtime::MonotonicTime now) {
  if (is_waiting_ == (record_->wait == sql::AdmissionWait::kQueue)) return;
  is_waiting_ = !is_waiting_;
  passage_.queued = true;
  (is_waiting_ ? passage_.arrived : passage_.left) = now;
}

}  // namespace simulation
