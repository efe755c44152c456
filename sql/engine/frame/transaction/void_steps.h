// VoidSteps: decides which steps one replay leaves out, because the client has rolled them back
// (TX-REPLAY). That is how ROLLBACK TO gets over a deadlock at the weaker isolation levels.
//
// Such a step has left no write, and its own locks have ended with it. But what it has shown may
// rest on the locks of earlier steps. So it is left out only
//   - if the block holds no lock before it; or
//   - if it was rolled back after an error that the loss of the attempt has caused, the earlier
//     steps hold no explicit lock, and their rows have no version or mark that is newer than it.
//     Nor may another transaction have changed what their checks of constraints had locked.
//
// Owner:       one replay, on the session's loop.
#ifndef SQL_ENGINE_FRAME_TRANSACTION_VOID_STEPS_H_
#define SQL_ENGINE_FRAME_TRANSACTION_VOID_STEPS_H_

#include <vector>

#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/frame/transaction/block_log.h"
#include "sql/engine/frame/transaction/kept_values.h"
#include "sql/engine/frame/transaction/sql_transaction.h"
#include "sql/engine/frame/transaction/step_inputs.h"
#include "txn/kernel/lock.h"
#include "txn/kernel/rows.h"

namespace sql {

class VoidSteps {
 public:
  // The arguments must outlive this object.
  VoidSteps(LoopShared* database, BlockLog* log, KeptValues* values, SqlTransaction* attempt);

  // Call this before each logged step, in order.
  runtime::Task<absl::StatusOr<bool>> MayLeaveOut(const LoggedStep* step);
  // Call this after each step that has run again.
  void NoteRepeated(const LoggedStep& step, const StepInputs::Summary& summary);

 private:
  // Whether another transaction may have held one of `check_locks_` after `since`. Clears them.
  runtime::Task<absl::StatusOr<bool>> WereCheckLocksHeld(runtime::Timestamp since);

  LoopShared& database_;
  KeptValues& values_;
  SqlTransaction& attempt_;
  bool checks_locks_;                   // A step may still be left out although locks are held.
  std::vector<txn::Key> locked_rows_;   // Those that have not been checked yet.
  std::vector<txn::Lock> check_locks_;  // The same.
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_TRANSACTION_VOID_STEPS_H_
