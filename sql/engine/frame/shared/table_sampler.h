// Gathers the statistics of one table. The shards count its rows and return a sample of them.
//
// It reads one page at a time, each in a snapshot of its own, and so takes no locks. The sample is
// summarized on a helper thread.
#ifndef SQL_ENGINE_FRAME_SHARED_TABLE_SAMPLER_H_
#define SQL_ENGINE_FRAME_SHARED_TABLE_SAMPLER_H_

#include <functional>
#include <memory>

#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "runtime/world/world.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/plan/estimates/statistics.h"
#include "txn/gateway/read_only.h"

namespace sql {

using SnapshotMaker = std::function<std::unique_ptr<txn::ReadOnly>()>;

// `table` is a stored table of the catalog. With a good guess of its rows, the shards send fewer
// that the sample does not keep. The result does not depend on the guess.
runtime::Task<absl::StatusOr<TableStatistics>> GatherStatistics(
    runtime::World* world, std::shared_ptr<const Catalog> catalog, const Table* table,
    SnapshotMaker snapshot, double guessed_rows);

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_SHARED_TABLE_SAMPLER_H_
