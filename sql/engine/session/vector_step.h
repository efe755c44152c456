// VectorStep: one transaction that moves entries out of one leaf of a vector index (SC-VECTORS).
//
//   a grown leaf with too many entries    is split: new leaves replace it
//   a grown leaf that is depleted         is dissolved
//   a home leaf with too many entries     gives some to the grown leaves
//
// Each entry goes to the nearest of all grown leaves, so a split also mends earlier choices.
// Concurrency: one loop. Of two steps that were planned on the same directory, one fails.
#ifndef SQL_ENGINE_SESSION_VECTOR_STEP_H_
#define SQL_ENGINE_SESSION_VECTOR_STEP_H_

#include <cstddef>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/vector_upkeep.h"

namespace sql {

class LoopShared;
class SqlTransaction;

class VectorStep {
 public:
  // The arguments must outlive it.
  VectorStep(LoopShared* loop, const VectorIndex* index) : loop_(*loop), index_(*index) {}

  // Reads a snapshot, and returns whether there is work. Any split comes before the work on `leaf`.
  // It passes the entries of a home leaf before `start`.
  runtime::Task<absl::StatusOr<bool>> Plan(size_t leaf, txn::Key start);
  // Leaves out the entries that others have locked or changed. It fails if all are locked.
  runtime::Task<absl::Status> Commit(SqlTransaction* transaction, runtime::Duration lock_wait_max);
  // The `start` for the next step, which lies behind the entries that were locked.
  const txn::Key& next_start() const { return next_start_; }

 private:
  absl::Status ChooseDestinations(bool splits);
  // Returns which entries it has locked, each with its address and its new key.
  runtime::Task<absl::StatusOr<std::vector<bool>>> LockEntries(RowAccess* rows) const;
  runtime::Task<absl::Status> MoveEntries(RowAccess* rows);
  absl::Status WriteLeaves(RowAccess* rows);

  LoopShared& loop_;
  const VectorIndex& index_;
  GrownLeavesPtr before_;
  GrownLeaves after_;
  size_t source_ = 0;
  txn::Key next_start_;
  std::vector<txn::ScannedRow> entries_;
  std::vector<size_t> destinations_;  // A leaf for each entry.
};

}  // namespace sql

#endif  // SQL_ENGINE_SESSION_VECTOR_STEP_H_
