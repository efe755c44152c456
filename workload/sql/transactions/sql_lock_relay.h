// SqlLockRelay: one session takes and releases an advisory lock, and a session on the next node
// looks at it at once (AL-LATE).
//
// Invariant:   a try gets the lock, and pg_locks does not list it, unless a fault has hidden the
//              release. Each round has a lock of its own, so nobody else holds it.
// Place:       on one loop. The connector outlives it.
#ifndef WORKLOAD_SQL_TRANSACTIONS_SQL_LOCK_RELAY_H_
#define WORKLOAD_SQL_TRANSACTIONS_SQL_LOCK_RELAY_H_

#include <cstdint>
#include <functional>
#include <utility>

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "workload/sql/sql_connection.h"

namespace workload {

class SqlLockRelay {
 public:
  // `hidden_releases` counts how often a node has failed to store a release that is not late, or
  // has got no answer about a late one.
  SqlLockRelay(SqlConnector* connector, std::function<uint64_t()> hidden_releases)
      : connector_(*connector), hidden_releases_(std::move(hidden_releases)) {}

  // Runs rounds until Stop(). Returns DATA_LOSS if the invariant broke.
  runtime::Task<absl::Status> Work();
  void Stop() { stopped_ = true; }

  uint64_t locks_found_free() const { return locks_found_free_; }

 private:
  runtime::Task<absl::Status> RunRound(int64_t lock);

  SqlConnector& connector_;
  const std::function<uint64_t()> hidden_releases_;
  bool stopped_ = false;
  uint64_t locks_found_free_ = 0;
};

}  // namespace workload

#endif  // WORKLOAD_SQL_TRANSACTIONS_SQL_LOCK_RELAY_H_
