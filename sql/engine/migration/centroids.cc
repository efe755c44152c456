// The first pass of the build of a vector index, which finds the centroids of its rows.
//
// Any centroids give a correct index. So this pass need not see the rows that the build will.
#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/world/blocking.h"
#include "runtime/world/world.h"
#include "sql/engine/catalog/features.h"
#include "sql/engine/exec/spill/memory_budget.h"
#include "sql/engine/exec/spill/workspace.h"
#include "sql/engine/exec/write/index_rows.h"
#include "sql/engine/expression/vectors/clustering.h"
#include "sql/engine/expression/vectors/recall.h"
#include "sql/engine/expression/vectors/vector_index.h"
#include "sql/engine/migration/migration.h"
#include "sql/engine/types/internal_error.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql {

using runtime::Task;

namespace {

Task<absl::StatusOr<vectors::PointSample>> SampleVectors(const RowJobContext* context,
                                                         const Table* table, const Index* index,
                                                         txn::RangeReader::ReadPage read,
                                                         MemoryBudget* memory) {
  CO_ASSIGN_OR_RETURN(const std::shared_ptr<const SessionFacts> session,
                      context->session_for(*table, index));
  CO_ASSIGN_OR_RETURN(IndexRows indexed,
                      IndexRows::Make(*context->after, *table, *index, session.get()));
  const TableRows stored(*context->after, *table);
  const VectorIndex entries(*table, *index);
  // Other statements keep three quarters of the node's memory.
  const MemoryLimits& limits = memory->limits();
  vectors::PointSample sample(
      (limits.workspace != nullptr ? limits.workspace->bytes_max() : limits.bytes_max) / 4);
  txn::RangeReader pages(std::move(read), {.range = stored.range()});
  while (!pages.done()) {
    CO_ASSIGN_OR_RETURN(const std::vector<txn::ScannedRow> page, co_await pages.Next());
    CO_ASSIGN_OR_RETURN(std::vector<Row> rows, stored.DecodeAll(page));
    for (Row& row : rows) {
      if (indexed.waits()) {
        CO_RETURN_IF_ERROR(
            co_await indexed.Learn(IndexRows::kToWrite, std::vector<const Row*>(1, &row)));
      }
      CO_ASSIGN_OR_RETURN(const bool included, Guarded([&] { return indexed.Complete(&row); }));
      if (!included) continue;
      if (auto point = entries.PointOf(row[index->columns.front().column]))
        sample.Add(*std::move(point));
    }
    CO_RETURN_IF_ERROR(memory->Take(sample.bytes() - memory->taken()));
  }
  co_return sample;
}

}  // namespace

Task<absl::StatusOr<bool>> Migration::FindCentroids(const SchemaStep* step,
                                                    const RowJobContext* context) {
  CatalogChanges changes;
  for (const RowWork& work : step->edit.row_work) {
    const Table* const table = context->after->FindTable(work.table);
    if (table == nullptr || std::ranges::none_of(table->indexes, &Index::of_vectors)) continue;
    txn::RangeReader::ReadPage read = txn::NewestPages(&service_.gateway());
    if (HasWritten(*table)) {
      read = [this](txn::ScanQuery query) {
        return rows_.Scan(std::move(query), RowLock::kShared);
      };
    }
    const auto changed = std::make_shared<Table>(*table);
    for (Index& index : changed->indexes) {
      if (!index.of_vectors() || std::ranges::count(work.fill, index.id) == 0) continue;
      MemoryBudget memory(context->memory);
      CO_ASSIGN_OR_RETURN(
          vectors::PointSample sample,
          co_await SampleVectors(context, table, table->FindIndex(index.id), read, &memory));
      const bool measures =
          service_.catalogs().world().level().Allows(runtime::feature::kMeasuredRecall);
      const VectorMetric metric = VectorIndex(*table, index).metric();
      const auto cluster = [&] {
        const absl::StatusOr<std::shared_ptr<const CentroidTree>> tree = sample.Cluster();
        return measures && tree.ok() && *tree != nullptr ? WithMeasure(**tree, metric, sample)
                                                         : tree;
      };
      CO_ASSIGN_OR_RETURN(index.centroids,
                          co_await runtime::RunBlocking(&service_.catalogs().world().blocking(),
                                                        cluster, runtime::Blocks::kLong));
      if (index.centroids != nullptr) changes[table->id] = changed;
    }
  }
  if (!changes.empty()) catalog_.Change(changes);
  co_return !changes.empty();
}

}  // namespace sql
