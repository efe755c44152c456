// LockMarks: the trace that a transaction leaves of its explicit locks, for the replays of other
// blocks (TX-REPLAY).
//
// A replay keeps an id that was drawn under a row's lock only if nobody else has held that lock
// since. A writer of the row leaves a version. A transaction that only locks the row or its table,
// and then draws an id or reads the clock, commits a mark instead. The mark is the deletion of a
// key that holds no row. Format: docs/formats.md, "Rows".
//
// Place:       right behind a row that was locked exclusively, so that the commit needs no other
//              shard. For other locks it is at the table's start: among the rows, it would have to
//              wait for the readers that share the lock.
// Owner:       a SqlTransaction, on its loop.
#ifndef SQL_FRAME_TRANSACTION_LOCK_MARKS_H_
#define SQL_FRAME_TRANSACTION_LOCK_MARKS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/task.h"
#include "runtime/time.h"
#include "sql/catalog/table.h"
#include "sql/exec/transaction_part.h"
#include "sql/frame/transaction/transaction_core.h"
#include "txn/kernel/lock.h"
#include "txn/kernel/rows.h"

namespace sql {

class LoopShared;

class LockMarks : public TransactionPart {
 public:
  // `core` must outlive this object.
  explicit LockMarks(const TransactionCore* core) : core_(*core) {}

  // In both calls, `draws` is StepInputs::draws().
  void NoteRow(const txn::Key& key, txn::LockMode mode, uint64_t draws);
  void NoteTable(TableId table, uint64_t draws);
  // Notes a lock of LOCK TABLE in any mode. The weak modes need no mark.
  void NoteTableMode() { ++notes_; }
  // Grows whenever the transaction asks for an explicit lock.
  uint64_t notes() const { return notes_; }

  bool HasCommitWork(CommitStage stage) const override;
  runtime::Task<absl::Status> DoCommitWork(CommitStage stage, CommitContext* commit) override;

 private:
  const TransactionCore& core_;
  std::optional<uint64_t> draws_before_;  // Those before the first lock.
  // Whether each row is locked exclusively. It needs no mark if it gets written.
  std::map<txn::Key, bool> rows_;
  std::set<TableId> tables_;
  uint64_t notes_ = 0;
};

// Whether one of the rows, or its table, has a mark of a commit after `since`.
runtime::Task<absl::StatusOr<bool>> HasLockMarks(LoopShared* database, std::vector<txn::Key> rows,
                                                 runtime::Timestamp since);

}  // namespace sql

#endif  // SQL_FRAME_TRANSACTION_LOCK_MARKS_H_
