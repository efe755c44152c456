// SqlTransaction: the state that one transaction's statements share: locks and writes or a
// snapshot, and the catalog version that they are planned with.
//
// Begins:      at the first read or write of a row. Reading the catalog does not begin it.
// Catalog:     all statements must use the version in force at the commit timestamp (SC-VERSIONED).
//              Otherwise the transaction fails with ABORTED and can be retried.
// Read only:   rows come from one snapshot, without locks. Writes fail with 25006.
// Ends:        with Commit(), or with a rollback in the destructor.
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
  // The read timestamp of a read-only transaction. If unset, it reads the present.
  std::optional<runtime::Timestamp> at = {};
  // Carries the age across retries (TX-LOCKS). The transaction inherits an age stored here, and
  // stores its own if it is aborted. If null, it starts as the youngest transaction.
  std::optional<txn::Age>* lost_age = nullptr;
  // If not null, receives the timeline of a read-write transaction's commit.
  std::vector<txn::TimelineStep>* timeline = nullptr;
  // If not null, holds the transaction's id while it has one, for the session views.
  std::optional<txn::TransactionId>* shown_id = nullptr;
};

// Returns the error 25006 (read-only transaction) for a command such as "INSERT".
absl::Status ReadOnlyViolation(absl::string_view command);

class SqlTransaction final : public RowAccess {
 public:
  // All pointers, including those in `options`, must outlive this object.
  SqlTransaction(txn::Gateway* gateway, VersionedCatalog* catalogs, SqlTransactionOptions options);
  ~SqlTransaction() override;

  bool read_only() const { return options_.read_only || writes_refused_; }
  bool is_snapshot() const { return options_.read_only; }
  // Makes a transaction that takes locks read-only, or read-write again.
  void RefuseWrites(bool refuse) { writes_refused_ = refuse; }
  // Whether rows were read or written. Lock() alone does not count.
  bool used() const { return used_; }
  bool begun() const { return transaction_ != nullptr || snapshot_ != nullptr; }
  // Returns nullopt for a snapshot, and before the transaction has begun.
  std::optional<txn::TransactionId> id() const;

  // Returns the catalog with which to plan the next statement.
  runtime::Task<absl::StatusOr<std::shared_ptr<const Catalog>>> Catalog();
  // Declares that the transaction makes only one read. Has no effect after ExpectSeveral().
  void ExpectOneRead() { one_read_ = !several_; }
  void ExpectSeveral() { several_ = true; }
  // Makes later locking reads fail with 55P03 after `timeout`. nullopt means no limit.
  void SetLockTimeout(std::optional<runtime::Duration> timeout) { lock_timeout_ = timeout; }
  // Fails with ABORTED if the snapshot's timestamp is past the end of the schema lease. Call it
  // after the first read.
  absl::Status CheckSnapshot() const;
  // Chooses the timestamp of a snapshot now instead of at its first read.
  runtime::Task<absl::Status> FixSnapshot();
  // Call after each read of a plan that outlives its statement. Fails with ABORTED if a table,
  // index or column of the catalog `planned` has been dropped, because its data may be gone.
  runtime::Task<absl::Status> CheckReadsOf(const sql::Catalog* planned);

  // After ReadWith() of a copy, reads see only the writes in that copy. ReadWith(nullptr) undoes
  // this.
  std::shared_ptr<const txn::WriteBuffer> CopyWrites() const;
  void ReadWith(const txn::WriteBuffer* writes);
  // Locks a range of keys, with its gaps, until the transaction ends.
  runtime::Task<absl::Status> Lock(txn::KeyRange range, RowLock lock);

  // Returns the commit timestamp, or nullopt if there was nothing to commit. Fails with 40003 only
  // if the outcome cannot be determined.
  runtime::Task<absl::StatusOr<std::optional<runtime::Timestamp>>> Commit();

  // A point to which writes can be rolled back; nullopt if the transaction had not begun.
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
  // Applies `lock_timeout_`, if set, to a locking read.
  template <typename T>
  runtime::Task<absl::StatusOr<T>> Limited(runtime::Task<absl::StatusOr<T>> read);
  template <typename T>
  runtime::Task<absl::StatusOr<T>> InTime(runtime::Task<absl::StatusOr<T>> read);
  runtime::Task<absl::StatusOr<runtime::Timestamp>> Conclude(absl::Status unknown);
  RowAccess& Rows();
  absl::Status CheckVersion(const CatalogLease& lease);
  // Marks the attempt as lost and returns ABORTED, for a reason unknown to txn::Transaction.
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
  runtime::Timestamp through_ = runtime::Timestamp::Max();  // The end of the schema lease.

  std::unique_ptr<txn::Transaction> transaction_;
  std::unique_ptr<txn::ReadOnly> snapshot_;
  std::unique_ptr<RowAccess> rows_;  // Wraps `transaction_` or `snapshot_`.
  txn::Transaction::Savepoint beginning_ = {};
};

}  // namespace sql

#endif  // SQL_SESSION_SQL_TRANSACTION_H_
