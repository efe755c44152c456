// LagWatch: keeps a node's metric of how far the cluster is behind the one that it follows.
//
// Place:       one per node, owned by its primary Database.
// Concurrency: one loop.
#ifndef SQL_STANDBY_LAG_WATCH_H_
#define SQL_STANDBY_LAG_WATCH_H_

#include "runtime/metrics.h"
#include "runtime/task.h"
#include "runtime/task_scope.h"
#include "sql/frame/shared/loop_shared.h"
#include "sql/frame/shared/services.h"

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

#endif  // SQL_STANDBY_LAG_WATCH_H_
