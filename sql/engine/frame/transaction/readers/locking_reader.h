// LockingReader: the Reader of a serializable transaction that may write (TX-LOCKS).
//
// Reads lock, and see the newest rows under the transaction's own writes. Each statement gets the
// newest catalog, and the definitions that it uses must stay in force until the commit.
// After ExportSnapshot(), reads go through an ExportedSnapshot. A block that has given way sees the
// rows and the catalog of its snapshot (TX-GIVE-WAY).
#ifndef SQL_ENGINE_FRAME_TRANSACTION_READERS_LOCKING_READER_H_
#define SQL_ENGINE_FRAME_TRANSACTION_READERS_LOCKING_READER_H_

#include <memory>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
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
  bool has_old_catalog() const override;
  runtime::Task<absl::Status> RefreshCatalog() override;
  runtime::Task<absl::Status> FixSnapshot() override;

  runtime::Task<absl::Status> Admit(const PlannedStatement* plan) override;
  runtime::Task<absl::StatusOr<runtime::Timestamp>> ExportSnapshot() override;
  runtime::Task<absl::StatusOr<runtime::Timestamp>> TimeOfRead(txn::Key key, RowLock lock) override;
  void ReadForUpdate(bool on) override;
  bool reads_for_update() const override { return for_update_; }
  void Foresee(std::vector<txn::Lock>&& locks) override;

  ReadTask Read(RowRead read) override;
  absl::Status Write(RowWrite&& write) override;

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
  ReadTask RunRead(absl::Status allowed, ReadTask read);

 private:
  RowAccess& Rows();
  absl::Status NoteWrite(const txn::Key& key);
  ReadTask ReadWithCare(ReadTask read);
  // Whether a snapshot has the same rows as a read with locks, apart from the newest commits.
  bool MayReadHints() const;
  ReadTask ReadHints(RowRead read);

  bool for_update_ = false;
  bool reads_unfinished_build_ = false;
  std::optional<TransactionRows> rows_;
  std::unique_ptr<ExportedSnapshot> exported_;
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_TRANSACTION_READERS_LOCKING_READER_H_
