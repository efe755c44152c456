// RemovalWorker: deletes the entries of dropped indexes in the background.
//
// From level 4 it deletes their range as a whole (TX-DROP). It deletes each entry by itself if they
// are few, or if they are interleaved with the rows of another table.
//
// It is idle until Wake() is called. Several nodes may safely do the same work. To make that rare,
// a worker holds a claim (claims.h) during long removals.
// Concurrency: one loop.
#ifndef SQL_ENGINE_MIGRATION_REMOVAL_WORKER_H_
#define SQL_ENGINE_MIGRATION_REMOVAL_WORKER_H_

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"

namespace truetime {
class TrueTime;
}
namespace txn {
class Gateway;
}

namespace sql {

class NodeLiveness;

class RemovalWorker {
 public:
  // The arguments must outlive the worker.
  RemovalWorker(txn::Gateway* gateway, truetime::TrueTime* truetime, NodeLiveness* liveness)
      : gateway_(*gateway),
        truetime_(*truetime),
        liveness_(*liveness),
        scope_(runtime::Executor::Current()) {}

  // Makes the worker check for unfinished removals.
  void Wake();
  // Calls Wake(), unless a worker on any node is known to be running.
  runtime::Task<absl::Status> TakeOver();
  runtime::Task<void> Close() { return scope_.Close(); }

 private:
  runtime::Task<void> Run();
  runtime::Task<void> KeepClaim();
  runtime::Task<absl::Status> RemoveAll();

  txn::Gateway& gateway_;
  truetime::TrueTime& truetime_;
  NodeLiveness& liveness_;
  bool running_ = false;
  bool again_ = false;  // Wake() was called since the last check.
  runtime::TaskScope scope_;
};

}  // namespace sql

#endif  // SQL_ENGINE_MIGRATION_REMOVAL_WORKER_H_
