// Gives a frame's work a transaction, retries it after a conflict, and ends transaction blocks.
#ifndef SQL_ENGINE_FRAME_TRANSACT_H_
#define SQL_ENGINE_FRAME_TRANSACT_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/transaction/block_log.h"
#include "sql/engine/frame/transaction/sql_transaction.h"

namespace sql {

// Runs the step's work in a frame that has a transaction and the step's statement. That transaction
// is the first of these:
//
// - The one that `frame` has. The work is then a part of the enclosing step.
// - The open block's. The step is logged for a replay (replayer.h).
// - A new one, which is retried on conflicts and then committed. Unless `writes` is set it is a
//   snapshot, and the work starts again in a read-write transaction if its plan needs one.
//
// `sink` may be null if the step has no results.
runtime::Task<absl::Status> Transact(Frame* frame, BlockStep step, bool writes, ResultSink* sink);

// Gives the frame the catalog of its transaction or block, and otherwise the newest one. If `query`
// is set and would read the past, the frame gets the catalog of that time.
runtime::Task<absl::Status> LoadCatalog(Frame* frame, const BoundStatement* query = nullptr);

// Whether a query would need a read-write transaction if it ran now. It is for callers that must
// choose the transaction before they run the query. One that cannot be planned needs none.
runtime::Task<absl::StatusOr<bool>> NeedsToWrite(Frame* frame, const BoundStatement* query);

// These two always end the open block, even if the commit fails. No step may be running.
runtime::Task<absl::Status> CommitBlock(Frame* frame);
void RollBackBlock(Frame* frame);
absl::Status RollBackToSavepoint(Frame* frame, const std::string& name);

// An unnamed savepoint, for an exception handler. The frame must have a transaction or an open
// block, and must outlive this object. End it with one of its two methods.
class Subtransaction {
 public:
  explicit Subtransaction(Frame* frame);

  absl::Status Release();
  absl::Status RollBack();

 private:
  // Within a step, the block's log must not learn of the savepoint: a replay sets it again.
  struct WithinStep {
    SqlTransaction::Savepoint writes;
    Settings::Mark settings;
    uint64_t number;
  };

  Frame& frame_;
  std::optional<WithinStep> within_step_;
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_TRANSACT_H_
