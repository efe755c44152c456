// RowAccess: the interface through which a statement reads and writes rows, either in a locking
// transaction or in a snapshot.
#ifndef SQL_ENGINE_EXEC_ROW_ACCESS_H_
#define SQL_ENGINE_EXEC_ROW_ACCESS_H_

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/plan/trees/plan.h"
#include "storage/store/scans/version_scan.h"
#include "txn/calls/row_program.h"
#include "txn/gateway/read_only.h"
#include "txn/gateway/transaction.h"

namespace sql {

class PendingChecks;  // Defined in write/pending_checks.h.
struct UsageTally;    // Defined in usage_tally.h.

txn::LockMode ModeOf(RowLock lock);

// These stand for the fields of txn::ReadQuery.
struct ColumnUse {
  txn::ColumnMask columns = txn::kAllColumns;
  txn::ColumnMask shown = txn::kAllColumns;
};

class RowAccess {
 public:
  virtual ~RowAccess() = default;

  virtual runtime::Task<absl::StatusOr<txn::Values>> Get(std::vector<txn::Key> keys,
                                                         RowLock lock) = 0;
  // Like Get(), but it may lock only some columns (TX-COLUMNS). By default it locks them all.
  virtual runtime::Task<absl::StatusOr<txn::Values>> GetColumns(std::vector<txn::Key> keys,
                                                                RowLock lock, ColumnUse /*use*/) {
    return Get(std::move(keys), lock);
  }
  virtual runtime::Task<absl::StatusOr<txn::ScanPage>> Scan(txn::ScanQuery query, RowLock lock) = 0;
  // Returns one page per query, in order. If `program` is set, the pages hold its output instead of
  // the rows. Where that pays, the queries run concurrently and the program at the shards.
  virtual runtime::Task<absl::StatusOr<std::vector<txn::ScanPage>>> ScanEach(
      std::vector<txn::ScanQuery> queries, RowLock lock, txn::RowProgramPtr program);
  // Splits the ranges at the known shard boundaries.
  virtual std::vector<txn::KeyRange> CutAtShards(std::vector<txn::KeyRange> ranges) const {
    return ranges;
  }
  // Returns which keys exist, and keeps that true until the transaction ends.
  virtual runtime::Task<absl::StatusOr<std::vector<bool>>> LockExistence(
      std::vector<txn::Key> keys);
  // Locks those keys that no other transaction holds, and returns which they are.
  virtual runtime::Task<absl::StatusOr<std::vector<bool>>> TryLock(std::vector<txn::Key> keys,
                                                                   RowLock lock);
  virtual Isolation isolation() const { return Isolation::kSerializable; }
  // At REPEATABLE READ, locks the keys, and fails with 40001 if another transaction has written one
  // since the snapshot (TX-FIRST-WRITER). At the other levels it does nothing.
  virtual runtime::Task<absl::Status> LockUnchanged(std::vector<txn::Key> keys, RowLock lock);
  // At the weaker levels, returns a page of the versions that were committed after the statement's
  // snapshot and after `query.after`. It takes no lock.
  virtual runtime::Task<absl::StatusOr<storage::VersionPage>> ScanVersions(
      storage::VersionQuery query);
  // Announces locks that will be needed soon, so that the next Get() can take them too.
  virtual void Foresee(std::vector<txn::Lock>&& /*locks*/) {}
  // Declares that the statement now relies on a table to which a foreign key leads. Fails with
  // 57P03 if the node's region is cut off from that table (SC-REGION).
  virtual absl::Status Reach(TableId /*table*/) { return absl::OkStatus(); }
  // Whether one plain read may span these partitions, and would save trips between regions.
  virtual bool AsksAtOnce(const std::vector<const Table*>& /*partitions*/) const { return false; }
  // Whether a read of the table's rows goes to another region. A wrong answer costs only time.
  virtual bool IsDistant(const Table& /*table*/) const { return false; }
  // The transaction's deferred constraints. If null, each statement checks all constraints.
  virtual PendingChecks* pending_checks() { return nullptr; }
  // Where the steps count their use of tables and indexes. If null, nothing is counted.
  virtual UsageTally* usage() { return nullptr; }

  // With a read point, reads do not see the transaction's later writes.
  virtual bool has_read_point() const { return false; }
  virtual absl::StatusOr<bool> IsWrittenAfterReadPoint(const txn::Key& /*key*/) const {
    return false;
  }
  // Reads see all writes again, until an inner statement is about to write.
  virtual void DropReadPoint() {}

  // For the marks of moved_rows.h. Returns a higher number than the transaction has had before, or
  // 0 if it must write no marks.
  virtual uint64_t NextMarkNumber() { return 0; }
  // Whether the transaction's last write of the key is a deletion.
  virtual absl::StatusOr<bool> HasDeleted(const txn::Key& /*key*/) const { return false; }

  // For the rows that the transaction inserts and deletes (CS-EVENT). If RecordsPassingRows()
  // holds, call RecordIfWritten() before each row of the table is deleted.
  virtual void NoteInsertion(TableId /*table*/) {}
  virtual bool RecordsPassingRows(const Table& /*table*/) const { return false; }
  virtual absl::Status RecordIfWritten(const Table& /*table*/, const txn::Key& /*key*/) {
    return absl::OkStatus();
  }

  // Writes fail with 25006 in a snapshot.
  virtual absl::Status Put(txn::Key key, std::string value) = 0;
  // Like Put(), for a row that differs only in `columns` from the one that it replaces.
  virtual absl::Status Update(txn::Key key, std::string value, txn::ColumnMask /*columns*/) {
    return Put(std::move(key), std::move(value));
  }
  virtual absl::Status Delete(txn::Key key) = 0;

  // These take at least one row, and all rows belong to one index. The first is like Put() for
  // each. If the second is false, so is HasDeleted() for each.
  virtual absl::Status PutAll(const txn::SortedRows& rows);
  virtual bool MayHaveDeleted(const txn::SortedRows& /*rows*/) const { return true; }
};

// The transaction or snapshot must outlive the two adapters below.
class TransactionRows final : public RowAccess {
 public:
  explicit TransactionRows(txn::Transaction* transaction) : transaction_(*transaction) {}

  // While this is on, Get(), Scan() and ScanEach() take update locks in place of shared ones.
  void ReadForUpdate(bool on) { for_update_ = on; }

  runtime::Task<absl::StatusOr<txn::Values>> Get(std::vector<txn::Key> keys,
                                                 RowLock lock) override {
    return GetColumns(std::move(keys), lock, {});
  }
  runtime::Task<absl::StatusOr<txn::Values>> GetColumns(std::vector<txn::Key> keys, RowLock lock,
                                                        ColumnUse use) override;
  runtime::Task<absl::StatusOr<txn::ScanPage>> Scan(txn::ScanQuery query, RowLock lock) override;
  runtime::Task<absl::StatusOr<std::vector<txn::ScanPage>>> ScanEach(
      std::vector<txn::ScanQuery> queries, RowLock lock, txn::RowProgramPtr program) override;
  runtime::Task<absl::StatusOr<std::vector<bool>>> LockExistence(
      std::vector<txn::Key> keys) override;
  runtime::Task<absl::StatusOr<std::vector<bool>>> TryLock(std::vector<txn::Key> keys,
                                                           RowLock lock) override;
  absl::Status Put(txn::Key key, std::string value) override;
  absl::Status Update(txn::Key key, std::string value, txn::ColumnMask columns) override;
  absl::Status Delete(txn::Key key) override;

 private:
  txn::ReadQuery QueryFor(RowLock lock) const;

  txn::Transaction& transaction_;
  bool for_update_ = false;
};

class SnapshotRows final : public RowAccess {
 public:
  explicit SnapshotRows(txn::ReadOnly* reads) : reads_(*reads) {}

  runtime::Task<absl::StatusOr<txn::Values>> Get(std::vector<txn::Key> keys, RowLock lock) override;
  runtime::Task<absl::StatusOr<txn::ScanPage>> Scan(txn::ScanQuery query, RowLock lock) override;
  runtime::Task<absl::StatusOr<std::vector<txn::ScanPage>>> ScanEach(
      std::vector<txn::ScanQuery> queries, RowLock lock, txn::RowProgramPtr program) override;
  absl::Status Put(txn::Key key, std::string value) override;
  absl::Status Delete(txn::Key key) override;

 private:
  txn::ReadOnly& reads_;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_ROW_ACCESS_H_
