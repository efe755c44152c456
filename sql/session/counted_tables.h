// CountedTables: how many rows the tables have that statements are planned with.
//
// A table is counted soon after a statement has first asked for it. From then on all of these are counted again now and
// then, while statements are planned or run, with pauses that leave nearly all time to others.
//
// Steady:      a size stays what it was until there are twice as many rows, or half as many: plans that were kept are
//              made anew when one changes.
// Place:       one per node, on the loop of its database. What it is made with outlives it.
// Concurrency: one loop.
#ifndef SQL_SESSION_COUNTED_TABLES_H_
#define SQL_SESSION_COUNTED_TABLES_H_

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

// Counts the rows of ranges of keys, roughly. Whoever puts the cluster together has it.
class RowCounter {
 public:
  virtual ~RowCounter() = default;
  // Of each of the ranges.
  virtual runtime::Task<absl::StatusOr<std::vector<uint64_t>>> Count(
      std::vector<txn::KeyRange> ranges) = 0;
};

class CountedTables final : public TableSizes {
 public:
  // `counter` null: nothing is counted.
  CountedTables(RowCounter* counter, VersionedCatalog* catalogs);

  std::optional<double> RowsOf(TableId table) override;
  uint64_t version() override;

  // Counts all tables there are, now.
  runtime::Task<absl::Status> CountAll();

  runtime::Task<void> Close() { return scope_.Close(); }

 private:
  runtime::Task<void> Work();
  runtime::Task<absl::Status> Count(std::vector<TableId> tables);
  void Learn(TableId table, double rows);

  RowCounter* const counter_;
  VersionedCatalog& catalogs_;
  std::map<TableId, std::optional<double>> rows_;  // Of those that were asked for.
  uint64_t version_ = 1;
  runtime::Event asked_;
  runtime::TaskScope scope_;
};

}  // namespace sql

#endif  // SQL_SESSION_COUNTED_TABLES_H_
