// TableShares: reads the table of a RowJob at a snapshot, in shares that each keep one core busy.
//
// If the job names its columns, the shards send only those, as for a query. Otherwise they send
// the stored rows. A share has at most a few megabytes, unless one row is larger.
//
// Concurrency: one loop, one call at a time. Any task may work on a share.
#ifndef SQL_ENGINE_MIGRATION_TABLE_SHARES_H_
#define SQL_ENGINE_MIGRATION_TABLE_SHARES_H_

#include <cstddef>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/execute.h"
#include "sql/engine/exec/step.h"
#include "sql/engine/expression/batches/column_batch.h"
#include "sql/engine/migration/entry_list.h"
#include "sql/engine/migration/row_job.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql {

// Consecutive rows of the table, in one of the two forms.
class TableShare {
 public:
  size_t rows() const { return rows_; }
  bool done() const { return next_batch_ == batches_.size() && next_stored_ == stored_.size(); }
  // Gives the job the next rows, until their entries take some megabytes.
  runtime::Task<absl::StatusOr<EntryList>> Derive(RowJob* job, RowAccess* source);

 private:
  friend class TableShares;

  size_t rows_ = 0;
  size_t bytes_ = 0;
  std::vector<ColumnBatch> batches_;
  size_t next_batch_ = 0;
  std::vector<txn::ScannedRow> stored_;
  size_t next_stored_ = 0;
};

class TableShares {
 public:
  // `job` and `snapshot` must outlive this object. `scans_by_column` is as in ExecutionContext.
  TableShares(const RowJob* job, txn::ReadOnly* snapshot, const txn::ShardMap& map,
              bool scans_by_column);

  bool done() const { return columns_ == nullptr && (!stored_ || stored_->done()); }
  // The first share is small, and the later ones grow.
  runtime::Task<absl::StatusOr<TableShare>> Next();

 private:
  runtime::Task<absl::Status> Extend(TableShare* share);

  const size_t indexes_;  // The number of entries that a row is expected to yield.
  size_t share_entries_;
  std::optional<txn::RangeReader> stored_;
  SnapshotRows rows_;
  MemoryBudget memory_;
  ScanPlan plan_;
  ExecutionContext context_;
  CursorPtr columns_;  // It uses the four members above.
};

}  // namespace sql

#endif  // SQL_ENGINE_MIGRATION_TABLE_SHARES_H_
