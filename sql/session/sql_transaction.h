// SqlTransaction: what the statements of one transaction share: its locks and writes, or its snapshot,
// and the version of the catalog that they are planned with.
//
// Begins:      with the first row that is read or written. What only asks the catalog touches no row.
// Catalog:     all statements use the version that is in force at the commit timestamp (SC-VERSIONED):
//              where that cannot be, the transaction is ABORTED and can be tried again.
// Read only:   rows come from one snapshot, without locks; to write them is 25006.
// Ends:        with Commit(), or when it is destroyed: then it is rolled back.
// Concurrency: one loop, one call at a time.
#ifndef SQL_SESSION_SQL_TRANSACTION_H_
#define SQL_SESSION_SQL_TRANSACTION_H_

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/task.h"
#include "runtime/time.h"
#include "sql/catalog/versioned_catalog.h"
#include "sql/exec/row_access.h"
#include "txn/gateway/gateway.h"
#include "txn/gateway/timeline.h"

namespace sql {

struct SqlTransactionOptions {
  bool read_only = false;
  // Of one that is read only: as of when; none: as of now.
  std::optional<runtime::Timestamp> at = {};
  // TX-LOCKS: of the attempt before, if that was lost: this one has it, and leaves its own there if it is lost too. Null:
  // it begins as the youngest.
  std::optional<txn::Age>* lost_age = nullptr;
  // Of one that writes: where its commit says where its time went; null: nobody asks.
  std::vector<txn::TimelineStep>* timeline = nullptr;
  // Where others see its id for as long as it has one; null: nowhere.
  std::optional<txn::TransactionId>* shown_id = nullptr;
};

// 25006, for a command such as "INSERT".
absl::Status ReadOnlyViolation(absl::string_view command);

class SqlTransaction final : public RowAccess {
 public:
  // What is pointed to outlives it.
  SqlTransaction(txn::Gateway* gateway, VersionedCatalog* catalogs, SqlTransactionOptions options);
  ~SqlTransaction() override;

  bool read_only() const { return options_.read_only || writes_refused_; }
  bool is_snapshot() const { return options_.read_only; }
  // Makes a transaction that takes locks read-only, or read-write again.
  void RefuseWrites(bool refuse) { writes_refused_ = refuse; }
  // Whether rows were read or written. Lock() alone does not count.
  bool used() const { return used_; }
  bool begun() const { return transaction_ != nullptr || snapshot_ != nullptr; }
  // None: a snapshot has none, and what has not begun neither.
  std::optional<txn::TransactionId> id() const;

  // For the next statement.
  runtime::Task<absl::StatusOr<std::shared_ptr<const Catalog>>> Catalog();
  // Its statement asks for rows only once; unless there are others.
  void ExpectOneRead() { one_read_ = !several_; }
  void ExpectSeveral() { several_ = true; }
  // From now on reads that lock are given up with 55P03 after so long; none: they wait.
  void SetLockTimeout(std::optional<runtime::Duration> timeout) { lock_timeout_ = timeout; }
  // ABORTED if the snapshot is later than what the catalog was known to be in force for. To be asked
  // after the first read.
  absl::Status CheckSnapshot() const;
  // Chooses the timestamp of a snapshot now instead of at its first read.
  runtime::Task<absl::Status> FixSnapshot();
  // For a plan that outlives its statement, after each read: ABORTED if a table, index or column
  // of the catalog `planned` has been dropped, because its data may be gone.
  runtime::Task<absl::Status> CheckReadsOf(const sql::Catalog* planned);

  // While a copy of the writes is set, reads do not see later ones. Null ends that.
  std::shared_ptr<const txn::WriteBuffer> CopyWrites() const;
  void ReadWith(const txn::WriteBuffer* writes);
  // Locks a range of keys, with its gaps, until the transaction ends.
  runtime::Task<absl::Status> Lock(txn::KeyRange range, RowLock lock);

  // None: there was nothing to commit. 40003 only if it cannot be found out how it ended.
  runtime::Task<absl::StatusOr<std::optional<runtime::Timestamp>>> Commit();

  // Savepoints undo writes. None: it had not begun.
  using Savepoint = std::optional<txn::Transaction::Savepoint>;
  Savepoint Save();
  void RollBackTo(const Savepoint& savepoint);

  runtime::Task<absl::StatusOr<txn::Values>> Get(std::vector<txn::Key> keys, RowLock lock) override;
  runtime::Task<absl::StatusOr<txn::ScanPage>> Scan(txn::ScanQuery query, RowLock lock) override;
  runtime::Task<absl::StatusOr<std::vector<txn::ScanPage>>> ScanEach(
      std::vector<txn::ScanQuery> queries, RowLock lock, txn::RowProgramPtr program) override;
  std::vector<txn::KeyRange> CutAtShards(std::vector<txn::KeyRange> ranges) const override;
  absl::Status Put(txn::Key key, std::string value) override;
  absl::Status Delete(txn::Key key) override;

 private:
  void KeepTimeline();
  // A read, which ends with lock_timeout_ if it locks and there is one.
  template <typename T>
  runtime::Task<absl::StatusOr<T>> Limited(runtime::Task<absl::StatusOr<T>> read);
  template <typename T>
  runtime::Task<absl::StatusOr<T>> InTime(runtime::Task<absl::StatusOr<T>> read);
  runtime::Task<absl::StatusOr<runtime::Timestamp>> Conclude(absl::Status unknown);
  RowAccess& Rows();
  absl::Status CheckVersion(const CatalogLease& lease);
  // ABORTED, for a reason that the transaction does not know of.
  absl::Status Lose(std::string why);

  txn::Gateway& gateway_;
  VersionedCatalog& catalogs_;
  const SqlTransactionOptions options_;
  bool one_read_ = false;
  bool several_ = false;
  bool lost_ = false;
  bool used_ = false;
  bool writes_refused_ = false;
  std::optional<runtime::Duration> lock_timeout_;

  std::shared_ptr<const sql::Catalog> catalog_;
  runtime::Timestamp through_ = runtime::Timestamp::Max();  // `catalog_` is in force.

  std::unique_ptr<txn::Transaction> transaction_;
  std::unique_ptr<txn::ReadOnly> snapshot_;
  std::unique_ptr<RowAccess> rows_;  // Of one of them.
  txn::Transaction::Savepoint beginning_ = {};
};

}  // namespace sql

#endif  // SQL_SESSION_SQL_TRANSACTION_H_
