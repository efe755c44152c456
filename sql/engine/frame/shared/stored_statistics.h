// The system rows that hold statistics (docs/formats.md, "Catalog"). They need level 2.
//
// They are no part of the catalog, and all readers use snapshots. Writing them therefore aborts no
// user's transaction and ends no schema lease. A table's *stamp* is a small row that says when its
// statistics were gathered, so that nodes can look for new ones cheaply.
#ifndef SQL_ENGINE_FRAME_SHARED_STORED_STATISTICS_H_
#define SQL_ENGINE_FRAME_SHARED_STORED_STATISTICS_H_

#include <map>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/plan/estimates/statistics.h"
#include "txn/gateway/gateway.h"

namespace sql {

using StatisticsByTable = std::map<TableId, StatisticsPtr>;

runtime::Task<absl::Status> StoreStatistics(txn::Gateway* gateway, StatisticsByTable statistics);
// Returns `known` with the stored statistics that are newer. Null stands for none. `catalog` must
// have all these tables, and outlive the call.
runtime::Task<absl::StatusOr<StatisticsByTable>> LoadStatistics(txn::Gateway* gateway,
                                                                txn::ReadBound bound,
                                                                const Catalog* catalog,
                                                                StatisticsByTable known);
// Deletes the statistics that are older than `before`, and whose tables the catalog lacks.
runtime::Task<absl::Status> SweepStatistics(txn::Gateway* gateway,
                                            std::shared_ptr<const Catalog> catalog,
                                            runtime::Timestamp before);

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_SHARED_STORED_STATISTICS_H_
