// Reader: where an SQL transaction finds its rows and their definitions. Its options choose one:
//
//   SnapshotReader       one snapshot without locks, for a read-only transaction
//   LockingReader        the newest rows under locks, at SERIALIZABLE
//   QuerySnapshotReader  snapshots for plain reads and locks for the others, at the weaker levels
//
// Catalog:     rows are read and written with the definitions of their time (SC-VERSIONED).
// Regions:     on a node that is cut off, a read or write fails with 57P03 unless the node's region
//              keeps the table (SC-REGION).
// Owner:       the SqlTransaction.
// Concurrency: one loop, one call at a time.
#ifndef SQL_ENGINE_FRAME_TRANSACTION_READERS_READER_H_
#define SQL_ENGINE_FRAME_TRANSACTION_READERS_READER_H_

#include <memory>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "runtime/base/recycled.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "sql/engine/catalog/leases/versioned_catalog.h"
#include "sql/engine/exec/row_access.h"
#include "sql/engine/frame/transaction/transaction_core.h"
#include "sql/engine/plan/planned_statement.h"
#include "storage/store/scans/version_scan.h"

namespace sql {

using CatalogTask = runtime::Task<absl::StatusOr<std::shared_ptr<const Catalog>>>;

class Reader : public RowAccess, public TableLocator, public runtime::Recycled {
 public:
  // Whether a new attempt would lose something: locks, writes or the snapshot of all queries.
  virtual bool begun() const = 0;
  virtual void Begin() = 0;

  // --- The catalog ---

  // Returns the catalog with which to plan the next statement.
  virtual CatalogTask NextCatalog() = 0;
  // Returns the last catalog, with the roles and comments if it lacks them. A read of the past gets
  // those of the present, so that it shows no former password.
  virtual CatalogTask CatalogWithRoles() = 0;
  // Returns the last catalog without the transaction's own changes.
  virtual const Catalog& committed_catalog() const = 0;
  // Whether it may lack changes that had committed when the statement began.
  virtual bool has_old_catalog() const { return false; }
  // Fails with 57P03 if it may be outdated, because the node is cut off.
  absl::Status CheckConnected() const { return lease_.CheckConnected(); }
  // Fails with ABORTED if another transaction has changed a definition that this one has used.
  virtual runtime::Task<absl::Status> RefreshCatalog() { co_return absl::OkStatus(); }

  // --- Queries ---

  // Takes the snapshot of the next query, if the level has one, and returns the catalog for it.
  virtual CatalogTask BeginQuery() { return NextCatalog(); }
  // Call with the query's plan before it runs. Fails with 40001 if a definition that it uses is too
  // new for the snapshot, or too old for a write.
  virtual runtime::Task<absl::Status> Admit(const PlannedStatement* plan) = 0;
  // Returns a timestamp at which others see what this transaction sees, without its own writes.
  // History is held from there until the transaction ends.
  virtual runtime::Task<absl::StatusOr<runtime::Timestamp>> ExportSnapshot() = 0;
  // Returns a timestamp at which the row has the committed version that a read with `lock` finds.
  virtual runtime::Task<absl::StatusOr<runtime::Timestamp>> TimeOfRead(txn::Key key,
                                                                       RowLock lock) = 0;

  // --- These concern only a SnapshotReader ---

  // Whether a lone query with bounded staleness has yet to get its timestamp. ExpectTables() then
  // says which tables must be readable at it.
  virtual bool wants_tables() const { return false; }
  virtual void ExpectTables(const std::vector<TableId>& /*tables*/) {}
  // Gives a new snapshot a catalog that may be outdated. It must then read no table (diagnosis.h).
  virtual void AssumeCatalog(const std::shared_ptr<const Catalog>& /*catalog*/) {}
  // Chooses the timestamp now instead of at the first read.
  virtual runtime::Task<absl::Status> FixSnapshot() { co_return absl::OkStatus(); }
  // Fails with ABORTED if the timestamp is past the end of the schema lease. Call it after the
  // first read.
  virtual absl::Status CheckSnapshot() const { return absl::OkStatus(); }

  // --- These concern only a LockingReader ---

  // While this is on, reads take update locks in place of shared ones.
  virtual void ReadForUpdate(bool /*on*/) {}
  virtual bool reads_for_update() const { return false; }
  // See WriteListener.
  virtual void Foresee(std::vector<txn::Lock>&& /*locks*/) {}

  // --- These concern only a QuerySnapshotReader ---

  // The timestamp that the last BeginQuery() chose.
  virtual runtime::Timestamp query_snapshot() const { return runtime::Timestamp::Min(); }
  // Makes plain reads see this result of query_snapshot(). Returns the previous one.
  virtual runtime::Timestamp UseSnapshot(runtime::Timestamp snapshot) { return snapshot; }
  // The snapshot at which another attempt must repeat the last query. Nullopt means a new one.
  virtual std::optional<runtime::Timestamp> statement_snapshot() const { return std::nullopt; }
  // Makes the next query use this result of an earlier attempt's statement_snapshot().
  virtual void RepeatStatementAt(std::optional<runtime::Timestamp> /*snapshot*/) {}
  // Call these before and after the work on rows of a step that Migration::Apply() has applied.
  virtual runtime::Task<absl::Status> BeforeRowWork(const SchemaStep* /*step*/) {
    co_return absl::OkStatus();
  }
  virtual runtime::Task<absl::Status> AfterRowWork(const SchemaStep* /*step*/) {
    co_return absl::OkStatus();
  }
  // Whether the secondary indexes of one of these tables may not fit the snapshot (TX-ALTERED).
  virtual bool HasUnfitIndexes(const std::vector<TableId>& /*tables*/) const { return false; }
  // See RowMarks.
  virtual runtime::Task<absl::StatusOr<storage::VersionPage>> ScanVersions(
      storage::VersionQuery /*query*/) {
    co_return storage::VersionPage();
  }

  // --- The TableLocator interface ---

  std::vector<txn::KeyRange> CutAtShards(std::vector<txn::KeyRange> ranges) const override;
  absl::Status Reach(TableId table) const override;

 protected:
  // `core` must outlive this object.
  explicit Reader(TransactionCore* core);

  // These fail with 57P03 if the node is cut off, and its region does not keep a table that the
  // plan names, or that a key lies in.
  absl::Status CheckReach(const PlannedStatement& plan) const {
    return lease_.CheckKeepsNamed(plan.relations, plan.related);
  }
  absl::Status CheckReach(absl::Span<const txn::Key> keys) const;

  TransactionCore& core_;
  // The lease of a snapshot's catalog. A LockingReader has one only while the node is cut off.
  CatalogLease lease_;

 private:
  std::unique_ptr<txn::ReadOnly> import_hold_;  // Holds the history of an imported snapshot.
};

// Return the keys at which scans start. A scan stays within the table of that key.
inline absl::Span<const txn::Key> StartOf(const txn::ScanQuery& query) {
  return absl::MakeConstSpan(&query.range.start, 1);
}
std::vector<txn::Key> StartsOf(const std::vector<txn::ScanQuery>& queries);

// Whether a commit above `since` has changed a row in the ranges, which are sorted and disjoint. It
// takes no lock, so the answer stays true only under the caller's.
runtime::Task<absl::StatusOr<bool>> HaveRowsChanged(SchemaService* schema,
                                                    std::vector<txn::KeyRange> ranges,
                                                    runtime::Timestamp since);

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_TRANSACTION_READERS_READER_H_
