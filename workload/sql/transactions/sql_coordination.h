// SqlCoordination: clients on all nodes draw from sequences and compete for advisory locks.
//
// - No value of a sequence is drawn twice.
// - A nextval() that starts after a setval() has returned yields a greater value.
// - Between two commits of a lock's holder, no other session commits under that lock.
// - Every lock becomes free after its sessions have ended.
//
// Place:       on one loop. The connector outlives it.
#ifndef WORKLOAD_SQL_TRANSACTIONS_SQL_COORDINATION_H_
#define WORKLOAD_SQL_TRANSACTIONS_SQL_COORDINATION_H_

#include <cstdint>
#include <set>
#include <utility>

#include "absl/status/status.h"
#include "runtime/base/random.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "workload/sql/sql_trouble.h"

namespace workload {

struct SqlCoordinationOptions {
  int nodes = 3;
  // Some holders stay idle for this long, so that their node can lose its lease meanwhile.
  runtime::Duration long_hold = {};
  // How long one statement is tried before that counts as a failure of the cluster.
  runtime::Duration patience = std::chrono::seconds(60);
};

class SqlCoordination {
 public:
  SqlCoordination(runtime::Random random, SqlConnector* connector, SqlCoordinationOptions options)
      : random_(random), connector_(*connector), options_(options) {}

  runtime::Task<absl::Status> Open();
  // Runs all clients until Stop(). Returns DATA_LOSS if an invariant broke.
  runtime::Task<absl::Status> Work();
  void Stop() { stopped_ = true; }
  // Takes all locks.
  runtime::Task<absl::Status> Close();

  uint64_t values_drawn() const { return drawn_.size(); }
  uint64_t holds() const { return holds_; }

 private:
  bool working() const { return !stopped_ && failure_.ok(); }
  // Records an error unless faults can explain it.
  void Judge(const absl::Status& status);
  runtime::Task<absl::Status> Draw(PatientClient* client);
  runtime::Task<absl::Status> Hold(int64_t lock, runtime::Duration idle);
  runtime::Task<void> RunDrawer();
  runtime::Task<void> RunSetter();
  runtime::Task<void> RunHolder(int64_t lock);

  runtime::Random random_;
  SqlConnector& connector_;
  const SqlCoordinationOptions options_;
  bool stopped_ = false;
  absl::Status failure_;
  int sequence_ = 0;   // The number of the sequence in use.
  int64_t floor_ = 0;  // The argument of its last setval() that has returned.
  std::set<std::pair<int, int64_t>> drawn_;
  uint64_t holds_ = 0;
};

}  // namespace workload

#endif  // WORKLOAD_SQL_TRANSACTIONS_SQL_COORDINATION_H_
