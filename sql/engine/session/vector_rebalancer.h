// VectorRebalancer: keeps the leaves of vector indexes small, by steps (vector_step.h).
//
// Writers report the leaves that they change. They commit later, so the rebalancer looks at such a
// leaf several times, with growing pauses. Searches report the leaves that still need work, for
// example after a restart. It also has an index measured again (vector_measuring.h).
//
// Place:       one per Database, on its loop.
// Concurrency: one loop. It runs one step at a time.
#ifndef SQL_ENGINE_SESSION_VECTOR_REBALANCER_H_
#define SQL_ENGINE_SESSION_VECTOR_REBALANCER_H_

#include <cstddef>
#include <map>
#include <set>
#include <utility>

#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/metrics/metrics.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "sql/engine/exec/vector_upkeep.h"

namespace sql {

class LoopShared;

class VectorRebalancer final : public VectorUpkeep {
 public:
  explicit VectorRebalancer(LoopShared* loop);

  runtime::Task<void> Close() { return scope_.Close(); }

  void Note(VectorIndex::Id index, const Changes& changes) override;
  GrownLeavesPtr LastKnown(VectorIndex::Id index) override;
  void Remember(VectorIndex::Id index, GrownLeavesPtr grown) override;

 private:
  using LeafId = std::pair<VectorIndex::Id, size_t>;
  struct Watch {
    runtime::MonotonicTime due;
    runtime::Duration pause = {};
    bool worked = false;
    txn::Key start = {};  // See VectorStep::next_start().
  };
  // An index has this from a failed step until its work is done.
  struct Backoff {
    int level = 0;  // Each failure raises it.
    runtime::MonotonicTime until;
  };

  runtime::Task<void> Run();
  // Takes a step if one is needed, and decides when to look again.
  runtime::Task<void> LookAt(LeafId leaf);
  // Keeps `stalled_` and its gauge.
  void SetStalled(LeafId leaf, bool stalled);
  // Returns whether there was work.
  runtime::Task<absl::StatusOr<bool>> TakeStep(LeafId leaf, runtime::Duration lock_wait_max);

  LoopShared& loop_;
  std::map<LeafId, size_t> changes_;  // Those that have not led to a look yet.
  std::map<LeafId, Watch> watches_;   // Only LookAt() removes one.
  std::map<VectorIndex::Id, Backoff> backoffs_;
  // The watched leaves whose last step has failed even with the longest wait.
  std::map<VectorIndex::Id, std::set<size_t>> stalled_;
  runtime::Gauge& stalled_indexes_;  // All loops add to it.
  std::map<VectorIndex::Id, GrownLeavesPtr> cache_;
  size_t cached_bytes_ = 0;
  runtime::Event reported_;
  runtime::TaskScope scope_{runtime::Executor::Current()};
};

}  // namespace sql

#endif  // SQL_ENGINE_SESSION_VECTOR_REBALANCER_H_
