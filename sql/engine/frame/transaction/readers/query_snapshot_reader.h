// QuerySnapshotReader: the Reader of a transaction at a weaker isolation level (TX-LEVELS).
//
// Plain reads see a snapshot under the transaction's own writes: one for each query at READ
// COMMITTED, and that of the first query at REPEATABLE READ. All other reads, and the writes, are
// those of a LockingReader. So are some reads of tables that the transaction has altered
// (altered_tables.h).
#ifndef SQL_ENGINE_FRAME_TRANSACTION_READERS_QUERY_SNAPSHOT_READER_H_
#define SQL_ENGINE_FRAME_TRANSACTION_READERS_QUERY_SNAPSHOT_READER_H_

#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/transaction/readers/altered_tables.h"
#include "sql/engine/frame/transaction/readers/locking_reader.h"
#include "sql/engine/frame/transaction/readers/table_lock_waits.h"

namespace sql {

class QuerySnapshotReader final : public LockingReader {
 public:
  explicit QuerySnapshotReader(TransactionCore* core) : LockingReader(core) {}

  bool begun() const override { return LockingReader::begun() || block_snapshot_.has_value(); }

  CatalogTask NextCatalog() override;
  bool has_old_catalog() const override { return !new_snapshot_; }
  runtime::Task<absl::Status> RefreshCatalog() override;

  CatalogTask BeginQuery() override;
  runtime::Task<absl::Status> Admit(const PlannedStatement* plan) override;
  runtime::Task<absl::StatusOr<runtime::Timestamp>> ExportSnapshot() override;
  runtime::Task<absl::StatusOr<runtime::Timestamp>> TimeOfRead(txn::Key key, RowLock lock) override;
  void ReadForUpdate(bool /*on*/) override {}

  runtime::Timestamp query_snapshot() const override { return query_snapshot_; }
  runtime::Timestamp UseSnapshot(runtime::Timestamp snapshot) override {
    return std::exchange(read_at_, snapshot);
  }
  std::optional<runtime::Timestamp> statement_snapshot() const override;
  void RepeatStatementAt(std::optional<runtime::Timestamp> snapshot) override {
    repeat_at_ = snapshot;
  }
  runtime::Task<absl::Status> BeforeRowWork(const SchemaStep* step) override;
  runtime::Task<absl::Status> AfterRowWork(const SchemaStep* step) override;
  bool HasUnfitIndexes(const std::vector<TableId>& tables) const override {
    return altered_.HasUnfitIndexes(tables);
  }
  runtime::Task<absl::StatusOr<storage::VersionPage>> ScanVersions(
      storage::VersionQuery query) override;

  // Reads of keys, and writes, lock whole rows.
  ReadTask Read(RowRead read) override;
  absl::Status Write(RowWrite&& write) override;

  // Only READ COMMITTED uses it.
  TableLockWaits& table_lock_waits() { return table_lock_waits_; }

 private:
  runtime::Task<absl::Status> TakeSnapshot(std::optional<runtime::Timestamp> repeated);

  AlteredTables::Source SourceOf(absl::Span<const txn::Key> keys) const;
  // Returns nullopt if a read of the keys with this lock goes to the newest rows. Otherwise it goes
  // to the snapshot, unless the result is an error.
  std::optional<absl::Status> MayReadSnapshot(absl::Span<const txn::Key> keys, RowLock lock);
  ReadTask InSnapshot(absl::Status allowed, RowRead read);
  ReadTask GetNewest(std::vector<txn::Key> keys, RowLock lock);
  // These implement Read() for the locks of WantsSameRow(), and for kUnchanged.
  ReadTask GetSameRows(std::vector<txn::Key> keys, RowLock lock);
  ReadTask LockIfUnchanged(std::vector<txn::Key> keys, RowLock lock);
  // Whether the newest row at this locked key is a version of the snapshot's row there.
  runtime::Task<absl::StatusOr<bool>> HasSameRow(txn::Key key);

  // These do the two steps that altered_tables.h describes, for the tables that still need them.
  runtime::Task<absl::Status> LockAlteredTables();
  runtime::Task<absl::Status> CompareAlteredTables();

  bool new_snapshot_ = true;  // The last query has taken its snapshot itself.
  bool query_only_reads_ = false;
  runtime::Timestamp query_snapshot_ = runtime::Timestamp::Min();
  runtime::Timestamp read_at_ = runtime::Timestamp::Min();
  std::optional<runtime::Timestamp> block_snapshot_;  // Set only at REPEATABLE READ.
  std::shared_ptr<const Catalog> snapshot_catalog_;   // In force at `query_snapshot_`.
  std::optional<runtime::Timestamp> repeat_at_;
  // Holds the history from the first query's snapshot, which a cursor may still use.
  std::unique_ptr<txn::ReadOnly> query_hold_;
  Joined<AlteredTables> altered_{&core_.parts, &core_.catalog};
  TableLockWaits table_lock_waits_{&core_, this};
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_TRANSACTION_READERS_QUERY_SNAPSHOT_READER_H_
