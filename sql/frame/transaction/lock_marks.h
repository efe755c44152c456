// LockMarks: the trace that a transaction leaves of its explicit locks, for the replays of other
// blocks (TX-REPLAY).
//
// A replay keeps an id that was drawn under a row's lock only if nobody else has held that lock
// since. A writer of the row leaves a version. A transaction that only locks the row or its table,
// and then draws an id or reads the clock, commits a mark instead. The mark is the deletion of a
// key of the table that holds no row. Format: docs/formats.md, "Rows".
//
// Owner:       a SqlTransaction, on its loop.
#ifndef SQL_FRAME_TRANSACTION_LOCK_MARKS_H_
#define SQL_FRAME_TRANSACTION_LOCK_MARKS_H_

#include <cstdint>
#include <optional>
#include <set>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/task.h"
#include "runtime/time.h"
#include "sql/catalog/table.h"
#include "txn/kernel/rows.h"

namespace sql {

class LoopShared;
class SqlTransaction;

class LockMarks {
 public:
  // In all calls, `draws` is StepInputs::draws().
  void NoteRow(const txn::Key& key, uint64_t draws);
  void NoteTable(TableId table, uint64_t draws);
  // Adds the marks to the writes of `transaction`, which is about to commit.
  absl::Status Write(uint64_t draws, LoopShared* database, SqlTransaction* transaction);

 private:
  std::optional<uint64_t> draws_before_;  // Those before the first lock.
  std::set<txn::Key> rows_;               // They need no mark if they get written.
  std::set<TableId> tables_;
};

// Whether one of the tables has a mark of a transaction that began to commit after `since`.
runtime::Task<absl::StatusOr<bool>> HasLockMarks(LoopShared* database, std::set<TableId> tables,
                                                 runtime::Timestamp since);

}  // namespace sql

#endif  // SQL_FRAME_TRANSACTION_LOCK_MARKS_H_
