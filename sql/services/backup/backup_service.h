// BackupService: a node's part in backups. It registers their jobs, runs the node's Worker, and
// keeps the metric of the last backup.
//
// Place:       one per node, on the loop of the primary Database.
#ifndef SQL_SERVICES_BACKUP_BACKUP_SERVICE_H_
#define SQL_SERVICES_BACKUP_BACKUP_SERVICE_H_

#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "sql/services/backup/options.h"

namespace sql {
class Catalog;
class Database;
class LoopShared;
}  // namespace sql

namespace sql::backup {

struct JobBase;
class Worker;

class BackupService {
 public:
  // `primary` outlives this object.
  BackupService(Database* primary, std::string cluster, Surveyor survey, BackupOptions options);
  ~BackupService();

  // Starts the worker on `loop`. `shared` belongs to that loop, and stays open until Close().
  runtime::Task<void> Open(runtime::Executor* loop, LoopShared* shared);
  // Stops the node's jobs first, because they use the worker.
  runtime::Task<void> Close();

  // The newest catalog with the tables that restores are loading, for the shard master.
  runtime::Task<absl::StatusOr<std::shared_ptr<const Catalog>>> CatalogInUse();

  // Any loop may call these two.
  const BackupOptions& options() const { return options_; }
  const std::string& cluster() const;

 private:
  // Runs on the worker's loop. A null argument stops the worker.
  runtime::Task<absl::Status> SetWorker(LoopShared* shared);
  runtime::Task<void> WatchLastBackup();

  LoopShared& primary_;
  const BackupOptions options_;
  std::unique_ptr<Worker> worker_;
  const std::unique_ptr<JobBase> base_;
  runtime::TaskScope scope_{runtime::Executor::Current()};
};

}  // namespace sql::backup

#endif  // SQL_SERVICES_BACKUP_BACKUP_SERVICE_H_
