// CountedTables: one loop's copy of the sizes and statistics that the node's keeper has.
//
// While statements are being planned or run, it tells the keeper every few seconds which tables
// they use and how many rows they have changed. It reports a new table or a large change at once.
//
// Place:       one per Database, on its loop. The keeper must outlive it.
// Concurrency: one loop.
#ifndef SQL_ENGINE_FRAME_SHARED_COUNTED_TABLES_H_
#define SQL_ENGINE_FRAME_SHARED_COUNTED_TABLES_H_

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "sql/engine/frame/shared/statistics_keeper.h"
#include "sql/engine/frame/shared/table_changes.h"
#include "sql/engine/plan/estimates/table_sizes.h"

namespace sql {

class CountedTables final : public TableSizes {
 public:
  explicit CountedTables(StatisticsKeeper* keeper);

  std::optional<double> RowsOf(TableId table) override;
  StatisticsPtr StatisticsOf(TableId table) override;
  uint64_t version() override;
  // Like RowsOf(), but it does not count as a use, and returns 0 for a table that is not counted.
  double KnownRowsOf(TableId table) const;

  // Whether a plan on these tables has nothing to wait for.
  bool AreSettled(const std::vector<TableId>& tables) const;
  // Waits for their statistics, for two seconds at most. Fails only if it is cancelled.
  runtime::Task<absl::Status> Settle(std::vector<TableId> tables);

  void NoteCommit(const TableChanges& changes);
  // Passes the results of ANALYZE to the keeper.
  runtime::Task<absl::Status> Adopt(StatisticsByTable gathered);
  void Learn(const FactsByTable& facts);

  runtime::Task<void> Close() { return scope_.Close(); }

 private:
  struct Known {
    TableFacts facts;
    TableUse use;
    bool used = false;      // By a statement of this loop.
    bool awaited = false;   // A statement has waited for it, together with its other tables.
    bool given_up = false;  // A wait has timed out, so no further statement waits.
    double growth = 0;      // Since the last urgent report.
  };

  Known& Use(TableId table);
  UsesByTable TakeUses();
  runtime::Task<void> Work();
  runtime::Task<absl::Status> WaitForUrgency();

  StatisticsKeeper& keeper_;
  std::map<TableId, Known> tables_;
  uint64_t version_ = 1;
  runtime::Event asked_;
  runtime::Event urgent_;
  runtime::TaskScope scope_;
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_SHARED_COUNTED_TABLES_H_
