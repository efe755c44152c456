// LockingReader: the Reader of a serializable transaction that may write (TX-LOCKS).
//
// Reads lock, and see the newest rows under the transaction's own writes. Each statement gets the
// newest catalog, and the definitions that it uses must stay in force until the commit.
// After ExportSnapshot(), reads go through an ExportedSnapshot.
#ifndef SQL_ENGINE_FRAME_TRANSACTION_READERS_LOCKING_READER_H_
#define SQL_ENGINE_FRAME_TRANSACTION_READERS_LOCKING_READER_H_

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "runtime/base/status_macros.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/transaction/lock_timeout.h"
#include "sql/engine/frame/transaction/readers/exported_snapshot.h"
#include "sql/engine/frame/transaction/readers/reader.h"

namespace sql {

class LockingReader : public Reader {
 public:
  explicit LockingReader(TransactionCore* core) : Reader(core) {}

  bool begun() const override { return rows_.has_value(); }
  void Begin() override { Rows(); }

  CatalogTask NextCatalog() override;
  CatalogTask CatalogWithRoles() override;
  const Catalog& committed_catalog() const override { return *core_.catalog.committed(); }
  runtime::Task<absl::Status> RefreshCatalog() override;

  runtime::Task<absl::Status> Admit(const PlannedStatement* plan) override;
  runtime::Task<absl::StatusOr<runtime::Timestamp>> ExportSnapshot() override;
  runtime::Task<absl::StatusOr<runtime::Timestamp>> TimeOfRead(txn::Key key, RowLock lock) override;
  void ReadForUpdate(bool on) override;
  bool reads_for_update() const override { return for_update_; }

  runtime::Task<absl::StatusOr<txn::Values>> Get(std::vector<txn::Key> keys, RowLock lock) override;
  // At the weaker levels, this and Update() lock whole rows.
  runtime::Task<absl::StatusOr<txn::Values>> GetColumns(std::vector<txn::Key> keys, RowLock lock,
                                                        ColumnUse use) override;
  runtime::Task<absl::StatusOr<txn::ScanPage>> Scan(txn::ScanQuery query, RowLock lock) override;
  runtime::Task<absl::StatusOr<std::vector<txn::ScanPage>>> ScanEach(
      std::vector<txn::ScanQuery> queries, RowLock lock, txn::RowProgramPtr program) override;
  runtime::Task<absl::StatusOr<std::vector<bool>>> LockExistence(
      std::vector<txn::Key> keys) override;
  runtime::Task<absl::StatusOr<std::vector<bool>>> TryLock(std::vector<txn::Key> keys,
                                                           RowLock lock) override;
  void Foresee(std::vector<txn::Lock>&& locks) override;
  absl::Status Put(txn::Key key, std::string value) override;
  absl::Status PutAll(const txn::SortedRows& rows) override;
  absl::Status Update(txn::Key key, std::string value, txn::ColumnMask columns) override;
  absl::Status Delete(txn::Key key) override;

 protected:
  // Begins the transaction if necessary.
  txn::Transaction& underlying();
  // Forgets the definitions that earlier statements have used, if those have had no effect.
  void ForgetIdleUses();
  // Records that the transaction relies on the definitions that the plan uses.
  void UseDefinitionsOf(const PlannedStatement& plan);
  // Records that the tables of the keys are read with locks. Returns CheckReach().
  absl::Status NoteReads(absl::Span<const txn::Key> keys);
  // Finishes the index builds whose entries NoteReads() has found to be wanted.
  runtime::Task<absl::Status> FinishBuilds();
  // Runs a read after FinishBuilds() and under the lock timeout, if `allowed` is OK.
  template <typename T>
  runtime::Task<absl::StatusOr<T>> Read(absl::Status allowed,
                                        runtime::Task<absl::StatusOr<T>> read) {
    const bool is_plain = !core_.transaction.lock_timeout() && !reads_unfinished_build_;
    if (is_plain || !allowed.ok()) return If(std::move(allowed), std::move(read));
    return ReadWithCare(std::move(read));
  }

 private:
  RowAccess& Rows();
  absl::Status NoteWrite(const txn::Key& key);
  template <typename T>
  runtime::Task<absl::StatusOr<T>> ReadWithCare(runtime::Task<absl::StatusOr<T>> read) {
    CO_RETURN_IF_ERROR(co_await FinishBuilds());
    // The timeout covers the whole read, since lock waits are the part that can take long.
    co_return co_await WithLockTimeout(core_.transaction.lock_timeout(), core_.options.lock_waited,
                                       std::move(read));
  }

  bool for_update_ = false;
  bool reads_unfinished_build_ = false;
  std::optional<TransactionRows> rows_;
  std::unique_ptr<ExportedSnapshot> exported_;
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_TRANSACTION_READERS_LOCKING_READER_H_
