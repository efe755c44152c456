// LearnedLocksKeeper: shares a node's LearnedLocks with the cluster, through one system row.
//
// Writing:     within a second, the node adds a kind that it has learned to the row, and removes
//              one that it has forgotten. Beyond LearnedLocks::kSlots kinds, the oldest go.
// Reading:     at its start and every kReadEvery, the node adopts the row's new kinds.
//              It forgets a kind only by its own experience, which may differ from that of others.
// Failures:    it tries again later. No statement waits for it, and a wrong list costs only time.
// Format:      docs/formats.md, "Catalog". It needs level 3.
// Owner:       the primary Database, on its loop.
#ifndef SQL_ENGINE_FRAME_SHARED_LEARNED_LOCKS_KEEPER_H_
#define SQL_ENGINE_FRAME_SHARED_LEARNED_LOCKS_KEEPER_H_

#include <chrono>
#include <set>
#include <vector>

#include "absl/status/status.h"
#include "runtime/base/time.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "runtime/world/world.h"
#include "sql/engine/frame/shared/learned_locks.h"
#include "txn/gateway/gateway.h"

namespace sql {

class LearnedLocksKeeper {
 public:
  static constexpr runtime::Duration kReadEvery = std::chrono::seconds(5);

  // The arguments must outlive this object.
  LearnedLocksKeeper(runtime::World* world, txn::Gateway* gateway, LearnedLocks* locks);

  runtime::Task<void> Close() { return scope_.Close(); }

 private:
  runtime::Task<void> KeepForever();
  runtime::Task<absl::Status> Read();
  runtime::Task<absl::Status> Write(std::set<StatementKind> learned);
  void AdoptNew(const std::vector<StatementKind>& stored);

  runtime::World& world_;
  txn::Gateway& gateway_;
  LearnedLocks& locks_;
  std::set<StatementKind> stored_;  // The row, as it was last seen.
  std::set<StatementKind> shared_;  // The node's kinds, as far as the row has heard of them.
  runtime::TaskScope scope_{runtime::Executor::Current()};
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_SHARED_LEARNED_LOCKS_KEEPER_H_
