// KeptValues: decides which ordered values (step_inputs.h) one replay keeps (TX-REPLAY).
//
// A replay keeps the values of the block's first steps, and draws all later ones anew. If the
// client has seen one of those, an outcome differs and the block fails. The kept steps end
//   - after the last step that has shown anything, unless no row has been read by then;
//   - before a step that takes an explicit lock, which another block may have held meanwhile. If
//     ExplicitLocks rules that out, this applies only to a step that draws a value itself;
//   - before a step that finds other rows than it did;
//   - before a step whose values are older than a write to a row that the block has locked by then,
//     or than the mark of another that has locked that row and then drawn a value (lock_marks.h).
//
// Owner:       one replay, on the session's loop. The steps must stay in place.
#ifndef SQL_ENGINE_FRAME_TRANSACTION_KEPT_VALUES_H_
#define SQL_ENGINE_FRAME_TRANSACTION_KEPT_VALUES_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/frame/transaction/block_log.h"
#include "sql/engine/frame/transaction/lock_marks.h"
#include "sql/engine/frame/transaction/sql_transaction.h"
#include "sql/engine/frame/transaction/step_inputs.h"
#include "txn/kernel/rows.h"

namespace sql {

class KeptValues {
 public:
  enum class Verdict : uint8_t {
    kRight,
    kTooOld,  // The step has used values that it must not keep. Another replay will draw them anew.
    kTooNew,  // It has drawn from a sequence that a later call of the block has already used.
  };

  // `running` is the unfinished step that follows those of `log`. `guards_locks` says that the
  // replay fails if another has held one of the block's ExplicitLocks.
  KeptValues(LoopShared* database, BlockLog* log, LoggedStep* running, bool guards_locks);

  // Call this before each step runs, in order, and lastly for `running`. Actions are no steps.
  void BeginStep();
  // Call this after each logged step. `stopped` says why the replay cannot go on, if it is not OK.
  // Fails with that error, or with one of its own request.
  runtime::Task<absl::StatusOr<Verdict>> EndStep(absl::Status stopped, StepInputs::Summary summary,
                                                 SqlTransaction* transaction);
  // Whether another transaction may have held one of these locked rows after `since`.
  runtime::Task<absl::StatusOr<bool>> WereRowsHeld(std::vector<txn::Key> keys,
                                                   runtime::Timestamp since,
                                                   SqlTransaction* transaction,
                                                   Holders holders = Holders::kMarking);

 private:
  void ForgetFrom(size_t first);

  LoopShared& database_;
  std::vector<LoggedStep*> steps_;
  size_t kept_ = 0;   // The number of steps that keep their values.
  size_t begun_ = 0;  // The number of calls of BeginStep().
  // For each counter, the last step that has set it or has read its position.
  std::map<std::string, size_t> last_calls_;
  std::vector<txn::Key> locked_rows_;  // Those that have not been checked yet.

  // The record of the current step, before it ran.
  bool had_values_ = false;
  StepInputs::Reads old_reads_;
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_TRANSACTION_KEPT_VALUES_H_
