// Worker: runs steps of backups and restores for any node. A step moves about one file between the
// cluster and a place. It may run twice, or late, without harm.
//
// Place:       one per node, on the loop of its gateway. That is a session loop if there is one, so
//              that the shards do not wait for it. The constructor's arguments outlive it.
#ifndef SQL_SERVICES_BACKUP_WORKER_H_
#define SQL_SERVICES_BACKUP_WORKER_H_

#include <cstddef>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "paxos/permits.h"
#include "runtime/tasks/task.h"
#include "runtime/world/rpc.h"
#include "sql/services/backup/archive.h"
#include "sql/services/backup/options.h"
#include "txn/gateway/gateway.h"

namespace sql::backup {

inline constexpr runtime::Method<pb::Step, pb::StepResult> kRunStep{"/isochron.backup.Worker/Run"};
// How many steps a node runs at once, over all jobs.
inline constexpr size_t kStepsPerNode = 2;

class Worker {
 public:
  Worker(runtime::World* world, txn::Gateway* gateway, const BackupOptions* options);

  runtime::Executor* loop() const { return loop_; }
  runtime::Task<absl::StatusOr<pb::StepResult>> Run(pb::Step step);
  // Takes steps from other nodes. Call it on loop 0, because session loops serve no calls.
  runtime::Network::Registration Serve();
  // Waits until no step runs.
  runtime::Task<absl::Status> Close();

 private:
  runtime::Task<absl::StatusOr<pb::StepResult>> Read(const pb::Step* step, Archive* archive);

  runtime::Executor* const loop_ = &runtime::Executor::Current();
  runtime::World& world_;
  txn::Gateway& gateway_;
  const BackupOptions& options_;
  paxos::Permits permits_{kStepsPerNode};
};

// Where LoadPiece() writes: in transactions of its own, unless `transaction` is set.
struct LoadTarget {
  runtime::World* world;
  txn::Gateway* gateway;
  size_t file_bytes;
  txn::Transaction* transaction = nullptr;
};
runtime::Task<absl::StatusOr<pb::StepResult>> LoadPiece(const pb::Load* load, Archive* archive,
                                                        LoadTarget target);

}  // namespace sql::backup

#endif  // SQL_SERVICES_BACKUP_WORKER_H_
