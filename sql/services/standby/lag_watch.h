// LagWatch: keeps a node's metric of how far the cluster is behind the one that it follows.
//
// Place:       one per node, owned by its primary Database.
// Concurrency: one loop.
#ifndef SQL_SERVICES_STANDBY_LAG_WATCH_H_
#define SQL_SERVICES_STANDBY_LAG_WATCH_H_

#include "runtime/metrics/metrics.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/frame/shared/services.h"

namespace sql::standby {

class LagWatch final : public BackgroundWork {
 public:
  explicit LagWatch(LoopShared* database);

  runtime::Task<void> Close() override { return scope_.Close(); }

 private:
  runtime::Task<void> Run();

  LoopShared& database_;
  runtime::Gauge& lag_;
  runtime::TaskScope scope_{runtime::Executor::Current()};
};

}  // namespace sql::standby

#endif  // SQL_SERVICES_STANDBY_LAG_WATCH_H_
