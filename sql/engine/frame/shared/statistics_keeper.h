// StatisticsKeeper: keeps the sizes and statistics of the tables that a node's statements use.
//
// A table is counted when it is first used, and then every few seconds while statements run. At the
// same time the keeper loads what other nodes have gathered. It gathers statistics itself for a
// table of at least 1,000 rows that has none, or has doubled, halved or mostly changed. A table is
// *settled* unless that is under way. After a tenth of the rows plus 500 have changed, the keeper
// gathers them again, the oldest first. It then rests for fifty times as long as that took,
// whatever the number of tables. A table also rests after another node has gathered its statistics.
//
// Place:       one per node, on the loop of its primary Database. Other loops call it through
//              RunOn(). The constructor's arguments must outlive it.
// Concurrency: one loop.
#ifndef SQL_ENGINE_FRAME_SHARED_STATISTICS_KEEPER_H_
#define SQL_ENGINE_FRAME_SHARED_STATISTICS_KEEPER_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "sql/engine/catalog/leases/versioned_catalog.h"
#include "sql/engine/frame/shared/stored_statistics.h"

namespace sql {

// Estimates the number of rows in key ranges. A higher layer supplies the implementation.
class RowCounter {
 public:
  virtual ~RowCounter() = default;
  // Returns one count per range.
  virtual runtime::Task<absl::StatusOr<std::vector<uint64_t>>> Count(
      std::vector<txn::KeyRange> ranges) = 0;
};

// From this size on, a table needs statistics.
inline constexpr double kLargeTableRows = 1000;

struct TableFacts {
  std::optional<double> rows = {};  // Changes with the statistics, or by a factor of two.
  StatisticsPtr statistics = {};
  bool settled = false;
  bool dropped = false;
};
using FactsByTable = std::map<TableId, TableFacts>;

// What a loop has seen of a table since its last report.
struct TableUse {
  double changed_rows = 0;
  bool urgent = false;     // The table should be counted at once.
  bool rewritten = false;  // One transaction has changed most of its rows.
};
using UsesByTable = std::map<TableId, TableUse>;

class StatisticsKeeper {
 public:
  // If `counter` is null, only ANALYZE supplies facts. `publish` passes facts on to all loops.
  StatisticsKeeper(RowCounter* counter, txn::Gateway* gateway, VersionedCatalog* catalogs,
                   std::function<void(const FactsByTable&)> publish);

  // Any loop may call these two.
  runtime::Executor* loop() const { return loop_; }
  bool counts() const { return counter_ != nullptr; }

  // Takes a loop's report. Waits until the `awaited` tables are settled, and returns their facts.
  // If one of them is large, the small ones get statistics too.
  runtime::Task<FactsByTable> Attend(UsesByTable uses, std::vector<TableId> awaited);
  // Stores and publishes the results of ANALYZE, and returns the new facts.
  runtime::Task<absl::StatusOr<FactsByTable>> Adopt(StatisticsByTable gathered);

  runtime::Task<void> Close() { return scope_.Close(); }

 private:
  struct Entry {
    TableFacts facts;
    TableUse use;
    bool used = false;    // Since the last count.
    bool seen = false;    // A committed catalog has had the table.
    bool wanted = false;  // It needs statistics, however small it is.
    bool gathering = false;
    double count = 0;
    double count_before = 0;  // The count when the statistics arrived.
    runtime::MonotonicTime recount_at = runtime::MonotonicTime::Min();
    runtime::MonotonicTime rests_until = runtime::MonotonicTime::Min();
    bool failed = false;  // The last attempt to gather statistics did.

    bool IsMisleading(const Table& table) const;
    bool IsAging(const Table& table) const;
    void Take(StatisticsPtr statistics);
    // Takes statistics that were gathered elsewhere, `age` ago.
    void TakeLoaded(StatisticsPtr statistics, runtime::Duration age);
  };

  runtime::Task<void> Work();
  runtime::Task<absl::Status> Review(std::vector<TableId> tables);
  runtime::Task<absl::Status> Count(const Catalog* catalog, std::vector<TableId> tables);
  runtime::Task<absl::Status> Load(const Catalog* catalog, std::vector<TableId> tables);
  void ForgetDropped(const Catalog& catalog);
  runtime::Task<void> Gather(std::shared_ptr<const Catalog> catalog, TableId table);
  runtime::Task<absl::Status> Store(StatisticsByTable gathered);
  runtime::Task<FactsByTable> Await(std::vector<TableId> tables);
  FactsByTable Publish(const std::vector<TableId>& tables);

  RowCounter* const counter_;
  txn::Gateway& gateway_;
  VersionedCatalog& catalogs_;
  const std::function<void(const FactsByTable&)> publish_;
  runtime::Executor* const loop_ = &runtime::Executor::Current();
  std::map<TableId, Entry> entries_;
  int gathering_ = 0;
  // No statistics that have only aged are gathered before this time.
  runtime::MonotonicTime rests_until_ = runtime::MonotonicTime::Min();
  runtime::MonotonicTime sweep_at_ = runtime::MonotonicTime::Min();
  runtime::Event reported_;
  runtime::Event published_;
  runtime::TaskScope scope_;
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_SHARED_STATISTICS_KEEPER_H_
