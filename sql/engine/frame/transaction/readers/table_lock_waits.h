// TableLockWaits: shows a READ COMMITTED statement the writes of a holder of LOCK TABLE
// (TX-ROW-LOCKS).
//
// PostgreSQL locks a table before it takes the snapshot of a statement that changes or locks its
// rows. That would cost a round trip here, so the statement takes its snapshot first.
//
// Guarantee:   a statement that has used its snapshot ends only with a lock that keeps such holders
//              out. That is the lock of a row, or else of a marker (table_markers.h). It fails with
//              ABORTED if a holder has committed above the snapshot. The next attempt locks first.
// Cost:        the marks of holders (lock_marks.h) are read only if the shard that granted the lock
//              has a commit above the snapshot. A holder writes a mark in each shard of its table.
// Level:       below level 3 holders leave no marks, and no statement is followed.
// Owner:       a QuerySnapshotReader, on its loop.
#ifndef SQL_ENGINE_FRAME_TRANSACTION_READERS_TABLE_LOCK_WAITS_H_
#define SQL_ENGINE_FRAME_TRANSACTION_READERS_TABLE_LOCK_WAITS_H_

#include <map>
#include <set>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/transaction/readers/reader.h"
#include "sql/engine/frame/transaction/transaction_core.h"
#include "sql/engine/plan/planned_statement.h"

namespace sql {

class TableLockWaits {
 public:
  // A statement that changes or locks rows, while it computes one batch.
  struct Statement {
    const PlannedStatement* plan = nullptr;
    runtime::Timestamp snapshot = {};
    bool has_read = false;           // It, or a routine that it called, has read without locks.
    std::set<TableId> touched = {};  // The tables under whose ids it has read or written keys.
  };
  // The lock that PostgreSQL would hold on a table for a statement.
  struct Claim {
    TableId table;
    TableId named;  // The table that the statement names. `table` may be one of its partitions.
    bool changes;   // The mode is ROW EXCLUSIVE if this is true, and otherwise ROW SHARE.
  };
  // What one request for row locks means for the claims of its statement.
  struct Request {
    std::vector<Claim> guarded;    // Its locks keep the holders of these tables out.
    std::vector<Claim> unchecked;  // One of these may have had a holder since the snapshot.
  };

  // Both arguments must outlive this object.
  TableLockWaits(TransactionCore* core, Reader* reader) : core_(*core), reader_(*reader) {}

  // Locks the plan's tables if this is not the transaction's first attempt, or if their holders
  // leave no marks. Returns true if it has taken a lock. The statement then needs a new snapshot.
  runtime::Task<absl::StatusOr<bool>> LockFirst(const PlannedStatement* plan);
  // Makes the calls below refer to `statement`, which may be null. Returns the previous one.
  Statement* Follow(Statement* statement) { return std::exchange(statement_, statement); }

  void NoteSnapshotRead(absl::Span<const txn::Key> keys);
  void NoteWrite(const txn::Key& key);
  // Call these before and after `keys` are locked. The first may append keys that have no row.
  // Reading such a key makes the leader report its shard's newest commit.
  Request BeforeLocking(std::vector<txn::Key>* keys, RowLock lock);
  runtime::Task<absl::Status> AfterLocking(Request request);
  // Locks and checks the tables in which the statement has locked no row.
  runtime::Task<absl::Status> Finish();
  // Whether a holder of the table with this locked key may have committed above the snapshot.
  runtime::Task<absl::StatusOr<bool>> MayHaveHadHolder(txn::Key key);

 private:
  using TableAndMode = std::pair<TableId, bool>;

  bool HasMarks(TableId table) const;
  // Returns the claims of the statement that cover keys under the id `stored`.
  std::vector<Claim> ClaimsAt(TableId stored) const;
  txn::Lock MarkerOf(const Claim& claim) const;
  runtime::Task<absl::Status> LockMarkers(std::vector<Claim> claims);
  runtime::Task<absl::StatusOr<bool>> HasHadHolder(std::vector<Claim> claims);
  // Fails with ABORTED if a holder has committed above the statement's snapshot.
  runtime::Task<absl::Status> Check(std::vector<Claim> claims);

  TransactionCore& core_;
  Reader& reader_;
  Statement* statement_ = nullptr;
  // The named tables in which the transaction has a lock that keeps holders out.
  std::set<TableAndMode> guarded_;
  // For each table, a timestamp above which no holder has committed, or can commit.
  std::map<TableAndMode, runtime::Timestamp> clear_above_;
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_TRANSACTION_READERS_TABLE_LOCK_WAITS_H_
