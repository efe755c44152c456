// WatchedSession: a session whose statements compute for a given time, and whose waits at the gate
// are recorded. It lives on the loop of its database.
//
// GateWatcher: looks at all such sessions after each event, as pg_stat_activity would. The sessions
// share it, because they may outlive the scenario. They must all be on one node.
#ifndef SIMULATION_NODES_OVERLOAD_WATCHED_SESSION_H_
#define SIMULATION_NODES_OVERLOAD_WATCHED_SESSION_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "runtime/admission/account.h"
#include "runtime/base/time.h"
#include "runtime/simulated/universe.h"
#include "runtime/tasks/task.h"
#include "simulation/nodes/overload/queue_history.h"
#include "sql/engine/frame/shared/node_shared.h"
#include "sql/engine/session/session.h"

namespace simulation {

class WatchedSession;

class GateWatcher {
 public:
  explicit GateWatcher(simulated::Universe* universe) : universe_(*universe) {}

  void Look();
  // Serves as DatabaseOptions::compute_time. A statement does all its work in its first batch.
  runtime::Duration StartBatch();

 private:
  friend class WatchedSession;

  simulated::Universe& universe_;
  std::vector<WatchedSession*> sessions_;
};

class WatchedSession {
 public:
  struct Options {
    const char* role;
    runtime::Priority priority;
    runtime::Duration queue_timeout{};
    runtime::Duration statement_timeout{};
  };

  WatchedSession(std::shared_ptr<GateWatcher> watcher, sql::Database* database,
                 const Options& options);
  ~WatchedSession();
  WatchedSession(const WatchedSession&) = delete;
  WatchedSession& operator=(const WatchedSession&) = delete;

  runtime::Task<absl::Status> Run(std::string text, runtime::Duration work = {});
  // Describes the last Run().
  const GatePassage& passage() const { return passage_; }

 private:
  friend class GateWatcher;

  void Look(runtime::MonotonicTime now);

  const std::shared_ptr<GateWatcher> watcher_;
  const Options options_;
  sql::Session session_;
  const sql::SessionRecord* record_ = nullptr;
  const runtime::Account* account_ = nullptr;
  GatePassage passage_;
  runtime::Duration work_{};
  bool is_waiting_ = false;
};

}  // namespace simulation

#endif  // SIMULATION_NODES_OVERLOAD_WATCHED_SESSION_H_
