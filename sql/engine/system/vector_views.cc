// isochron.vector_indexes: what each vector index has measured of its recall.
#include <algorithm>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/exec/vector_upkeep.h"
#include "sql/engine/expression/vectors/recall.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/system/system_tables.h"
#include "sql/engine/views/catalog_rows.h"
#include "txn/gateway/gateway.h"

namespace sql {

using runtime::Task;

namespace {

void AddVectorIndex(const Table& table, const Index& index, const GrownLeaves& grown,
                    const RecallMeasure& measure, ViewRows* rows) {
  const size_t leaves = RecallMeasure::LeavesOf(index.centroids.get(), grown);
  const auto to_read = [&](double nearest) {
    return Number(static_cast<int64_t>(std::min(leaves, measure.LeavesFor(nearest, leaves))));
  };
  Datum recall;
  if (measure.leaves > 0) recall = Datum(static_cast<double>(measure.found_per_mille) / 1000);
  if (leaves <= RecallMeasure::kLeavesMin) recall = Datum(1.0);
  rows->Add(
      {{"schema_name", Text(table.schema)},
       {"table_name", Text(table.name)},
       {"index_name", Text(index.name)},
       {"leaves", Number(static_cast<int64_t>(leaves))},
       {"leaves_for_10", to_read(10)},
       {"leaves_for_100", to_read(100)},
       {"recall", recall},
       {"measured_rows", measure.leaves > 0 ? Number(static_cast<int64_t>(measure.rows)) : Datum()},
       {"outdated", Datum(measure.IsOutdated(index.centroids.get(), grown))}});
}

Task<absl::Status> FillVectorIndexes(Frame* frame, ViewRows* rows) {
  const Rights rights(frame->catalog());
  std::vector<std::pair<const Table*, const Index*>> indexes;
  ForEachIndex(*rows, [&](const Table& table, const Index& index) {
    if (index.of_vectors() && !table.partitioning &&
        (rights.Owns(table) || rights.HasRightsOf(kReadAllStatsRole)))
      indexes.emplace_back(&table, &index);
  });
  LoopShared& loop = frame->session().database;
  const std::unique_ptr<txn::ReadOnly> snapshot = loop.gateway().BeginReadOnly({});
  SnapshotRows stored(snapshot.get());
  for (const auto& [table, index] : indexes) {
    const VectorIndex entries(*table, *index);
    CO_ASSIGN_OR_RETURN(const GrownLeavesPtr grown,
                        co_await ReadGrownLeaves(&stored, {.lock = RowLock::kPlain}, &entries,
                                                 loop.vector_upkeep()));
    CO_ASSIGN_OR_RETURN(const RecallMeasure measure, RecallMeasure::Of(entries.tree(), *grown));
    AddVectorIndex(*table, *index, *grown, measure, rows);
  }
  co_return absl::OkStatus();
}

constexpr SystemView kVectorViews[] = {
    {15410,
     "isochron",
     "vector_indexes",
     "schema_name text, table_name text, index_name text, leaves int8, leaves_for_10 int8, "
     "leaves_for_100 int8, recall float8, measured_rows int8, outdated bool",
     FillVectorIndexes,
     kForEveryRole | kReadsRoles,
     {{"table_name", ObjectsNamed}},
     runtime::Level::k4},
};

}  // namespace

SystemViews VectorViews() { return kVectorViews; }

}  // namespace sql
