// Checks that involve the sessions of all nodes. They read the views of schema isochron, so they
// miss the sessions of a node that does not answer.
#ifndef SQL_ENGINE_FRAME_SHARED_CLUSTER_SESSIONS_H_
#define SQL_ENGINE_FRAME_SHARED_CLUSTER_SESSIONS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/cancel_scope.h"
#include "runtime/tasks/task.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "storage/ids.h"

namespace sql {

// Chooses the rows of a view that have one of `keys` in a column. The nodes build no others if that
// is `waiter` of lock_waits, `transaction` of locks, or `transaction` or `session` of sessions.
struct ChosenRows {
  std::string column = {};  // If it is empty, all rows are chosen.
  Row keys = {};
  std::vector<storage::GroupId> shards = {};  // Unless it is empty, other shards need not be asked.
};

// Returns some columns of a view of schema isochron, for the rows in which none of them is null.
// Without a cluster, only isochron.sessions has rows.
runtime::Task<absl::StatusOr<std::vector<Row>>> SelectFromCluster(std::string name,
                                                                  std::vector<std::string> columns,
                                                                  const SessionFacts* session,
                                                                  ChosenRows chosen = {});

// Runs until it is cancelled, while `session` waits for an advisory lock under `wait`. Cancels
// `wait` with 40P01 if the session is in a cycle that includes a wait for a row lock.
runtime::Task<void> WatchForRowLockDeadlock(LoopShared* database, const SessionFacts* session,
                                            runtime::CancelScope* wait);

// Implements pg_blocking_pids(pid) and pg_isolation_test_session_is_blocked(pid, pids), for waits
// on row locks, table locks and advisory locks. `pid` is a session of this node.
runtime::Task<absl::StatusOr<Datum>> FindBlockers(Row arguments, LoopShared* database,
                                                  const SessionFacts* session);

// Waits up to five seconds for the sessions of a database to end, and then fails with 55006.
runtime::Task<absl::Status> AwaitNoSessionsIn(std::string name, const SessionFacts* session);
// Terminates this node's sessions of a database.
runtime::Task<void> TerminateSessionsIn(std::string name, LoopShared* database);

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_SHARED_CLUSTER_SESSIONS_H_
