// ExplicitLocks: the locks of FOR UPDATE, FOR SHARE and LOCK TABLE on which a block's client may
// rely, over all attempts of the block (TX-REPLAY).
//
// Guarantee:   after a loss, Regain() succeeds only if the new attempt holds all of them, and no
//              holder of a conflicting lock has committed since the client got them (lock_marks.h).
// Bounds:      it lists NotedLocks::kMax locks. With more, it cannot regain them.
// Owner:       a TransactionBlock, on the session's loop.
#ifndef SQL_ENGINE_FRAME_TRANSACTION_EXPLICIT_LOCKS_H_
#define SQL_ENGINE_FRAME_TRANSACTION_EXPLICIT_LOCKS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/frame/transaction/lock_marks.h"
#include "sql/engine/frame/transaction/sql_transaction.h"
#include "txn/kernel/lock.h"

namespace sql {

class ExplicitLocks {
 public:
  enum class Verdict : uint8_t {
    kHeld,
    kTaken,     // Another transaction has held one of them, and has committed.
    kUntraced,  // Such a transaction would have left no trace.
  };

  // `database` must outlive this object.
  explicit ExplicitLocks(LoopShared* database) : database_(*database) {}

  bool empty() const { return steps_.empty(); }
  // Adds the locks of a step that has just ended. `savepoint` is the number of the last one so far.
  void Add(const NotedLocks& locks, std::shared_ptr<const Catalog> catalog, uint64_t savepoint);
  // Forgets the locks that were taken after the savepoint with this number. 0 forgets all.
  void RollBackTo(uint64_t savepoint);

  // Whether they may have been free since the last Regain().
  bool lost() const { return lost_; }
  void NoteLoss() { lost_ = !empty(); }
  // Call this when `attempt` has repeated the block's steps. It passes the locks on to `attempt`.
  runtime::Task<absl::StatusOr<Verdict>> Regain(SqlTransaction* attempt);

 private:
  struct Step {
    std::vector<txn::Lock> locks;
    std::shared_ptr<const Catalog> catalog;
    runtime::Timestamp since;  // It is not after the step's end.
    uint64_t savepoint;
    bool traced;
  };
  runtime::Task<absl::StatusOr<Verdict>> Check(const Step* step, const Catalog* newest);

  LoopShared& database_;
  std::vector<Step> steps_;
  size_t count_ = 0;  // Invariant: the number of locks in `steps_`.
  bool lost_ = false;
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_TRANSACTION_EXPLICIT_LOCKS_H_
