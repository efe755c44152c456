// CountedTables: maintains approximate row counts for the planner.
//
// A table is counted soon after the planner first asks for its size. While statements are being
// planned or run, these tables are recounted periodically, with pauses much longer than a count.
//
// Stability:   a reported size changes only when the table has doubled or halved, because each
//              change invalidates cached plans.
// Place:       one per Database, on its loop. The constructor's arguments must outlive it.
// Concurrency: one loop.
#ifndef SQL_FRAME_SHARED_COUNTED_TABLES_H_
#define SQL_FRAME_SHARED_COUNTED_TABLES_H_

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/event.h"
#include "runtime/task.h"
#include "runtime/task_scope.h"
#include "sql/catalog/versioned_catalog.h"
#include "sql/plan/table_sizes.h"
#include "txn/gateway/transaction.h"

namespace sql {

// Estimates the number of rows in key ranges. A higher layer supplies the implementation.
class RowCounter {
 public:
  virtual ~RowCounter() = default;
  // Returns one count per range.
  virtual runtime::Task<absl::StatusOr<std::vector<uint64_t>>> Count(
      std::vector<txn::KeyRange> ranges) = 0;
};

class CountedTables final : public TableSizes {
 public:
  // If `counter` is null, no table is counted.
  CountedTables(RowCounter* counter, VersionedCatalog* catalogs);

  std::optional<double> RowsOf(TableId table) override;
  uint64_t version() override;

  // Counts all tables immediately.
  runtime::Task<absl::Status> CountAll();

  runtime::Task<void> Close() { return scope_.Close(); }

 private:
  runtime::Task<void> Work();
  runtime::Task<absl::Status> Count(std::vector<TableId> tables);
  void Learn(TableId table, double rows);

  RowCounter* const counter_;
  VersionedCatalog& catalogs_;
  std::map<TableId, std::optional<double>> rows_;  // The tables whose size was requested.
  uint64_t version_ = 1;
  runtime::Event asked_;
  runtime::TaskScope scope_;
};

}  // namespace sql

#endif  // SQL_FRAME_SHARED_COUNTED_TABLES_H_
