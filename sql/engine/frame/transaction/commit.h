// The commit of an SQL transaction that has begun. It takes the transaction's parts through the
// stages of sql/engine/exec/transaction_part.h, around the commit of the txn::Transaction.
#ifndef SQL_ENGINE_FRAME_TRANSACTION_COMMIT_H_
#define SQL_ENGINE_FRAME_TRANSACTION_COMMIT_H_

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/transaction_part.h"
#include "sql/engine/frame/transaction/transaction_core.h"

namespace sql {

// Runs the stages up to kDeadline. It may take long, and may be cancelled.
runtime::Task<absl::Status> PrepareToCommit(TransactionCore* core, CommitContext* commit);

// Commits after PrepareToCommit(), and tells the parts. It ignores cancellation while the outcome
// is open, and fails with 40003 only if that cannot be determined.
runtime::Task<absl::StatusOr<runtime::Timestamp>> CommitPrepared(TransactionCore* core,
                                                                 CommitContext* commit);

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_TRANSACTION_COMMIT_H_
