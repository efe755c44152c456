// SnapshotReader: the Reader of a read-only transaction that is a single snapshot (TX-READ-ONLY).
//
// It has one timestamp and one catalog from its first read to its end. The timestamp is that of the
// present, or one that the user has chosen. It takes no locks, and writes fail with 25006.
#ifndef SQL_ENGINE_FRAME_TRANSACTION_READERS_SNAPSHOT_READER_H_
#define SQL_ENGINE_FRAME_TRANSACTION_READERS_SNAPSHOT_READER_H_

#include <memory>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/transaction/readers/reader.h"

namespace sql {

class SnapshotReader final : public Reader {
 public:
  explicit SnapshotReader(TransactionCore* core);

  bool begun() const override { return rows_.has_value(); }
  void Begin() override { Rows(); }

  CatalogTask NextCatalog() override;
  CatalogTask CatalogWithRoles() override;
  const Catalog& committed_catalog() const override { return *lease_.catalog; }
  bool has_old_catalog() const override { return past_.has_value() || begun(); }

  runtime::Task<absl::Status> Admit(const PlannedStatement* plan) override;
  runtime::Task<absl::StatusOr<runtime::Timestamp>> ExportSnapshot() override;
  runtime::Task<absl::StatusOr<runtime::Timestamp>> TimeOfRead(txn::Key key, RowLock lock) override;

  bool wants_tables() const override;
  void ExpectTables(const std::vector<TableId>& tables) override { expected_tables_ = tables; }
  void AssumeCatalog(const std::shared_ptr<const Catalog>& catalog) override;
  runtime::Task<absl::Status> FixSnapshot() override;
  absl::Status CheckSnapshot() const override;

  ReadTask Read(RowRead read) override;
  absl::Status Write(RowWrite&& write) override;

 private:
  SnapshotRows& Rows();
  bool chooses_time() const { return core_.options.time.bounded && !lease_.catalog && !begun(); }
  // Makes the snapshot choose its timestamp.
  runtime::Task<absl::Status> ReadAnyKey();

  // The timestamp of a read of the past, or the reason why this node could not choose it.
  std::optional<absl::StatusOr<runtime::Timestamp>> past_;
  std::optional<std::vector<TableId>> expected_tables_;
  bool assumes_catalog_ = false;
  std::unique_ptr<txn::ReadOnly> snapshot_;
  std::optional<SnapshotRows> rows_;
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_TRANSACTION_READERS_SNAPSHOT_READER_H_
