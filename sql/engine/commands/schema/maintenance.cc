#include "sql/engine/commands/schema/maintenance.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/layout/inheritance.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/define/named_objects.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/frame/shared/table_sampler.h"
#include "sql/engine/frame/transaction/transaction_block.h"
#include "sql/engine/plan/bind/table_expression.h"
#include "sql/engine/plan/conditions/partition_tree.h"

namespace sql {

using runtime::Task;

namespace {

// Returns the stored tables that the command names, or all of the database, that the user may
// analyze. A partitioned table stands for its partitions, and a parent brings its descendants.
absl::StatusOr<std::vector<const Table*>> TablesToAnalyze(const Frame& frame) {
  const Catalog& catalog = frame.catalog();
  std::vector<const Table*> tables;
  for (const syntax::Maintenance::Target& target : frame.node<syntax::Maintenance>().targets) {
    ASSIGN_OR_RETURN(const CatalogObject found, RequireRelation(target.name, frame));
    if (found.index != nullptr) continue;
    tables.push_back(found.table);
    for (const Table* const below : DescendantsOf(catalog, *found.table)) tables.push_back(below);
  }
  if (frame.node<syntax::Maintenance>().targets.empty()) {
    for (const Table* const table : catalog.tables()) {
      if (!table->partitioning && catalog.FindTable(table->schema, table->name) == table)
        tables.push_back(table);
    }
  }
  const Rights rights(catalog);
  std::vector<const Table*> stored;
  for (const Table* const table : tables) {
    if (table->kind != Table::Kind::kStored ||
        !(rights.is_superuser() || rights.Owns(*table) ||
          rights.Owns(*catalog.Find(catalog.scope().database))))
      continue;
    if (!table->partitioning) {
      stored.push_back(table);
      continue;
    }
    ASSIGN_OR_RETURN(const PartitionTree* const tree, PartitionTreeOf(catalog, *table));
    for (const PartitionTree::Leaf& leaf : tree->leaves()) stored.push_back(leaf.table);
  }
  return stored;
}

Task<absl::Status> AnalyzeTables(Frame* frame) {
  constexpr size_t kStoredAtOnce = 16;
  LoopShared& database = frame->session().database;
  SqlTransaction* const transaction =
      frame->transaction() != nullptr ? frame->transaction() : frame->block().transaction();
  // The samples include the transaction's own writes (TX-FOLLOW-BLOCK).
  if (transaction != nullptr)
    CO_RETURN_IF_ERROR(co_await transaction->PassGate(txn::Effect::kOtherRead));
  const SnapshotMaker snapshot = [transaction, &database] {
    // The rows must fit the definitions that the block sees.
    if (transaction != nullptr && transaction->may_give_way() &&
        transaction->reader().has_old_catalog()) {
      return database.gateway().BeginReadOnly(
          txn::ReadBound::At(transaction->underlying().newest_read()));
    }
    const txn::ReadBound now = txn::ReadBound::At(database.catalogs().truetime().Now().latest);
    return transaction != nullptr && transaction->writes() != nullptr
               ? transaction->underlying().Snapshot(now)
               : database.gateway().BeginReadOnly(now);
  };
  CO_ASSIGN_OR_RETURN(const std::vector<const Table*> tables, TablesToAnalyze(*frame));
  StatisticsByTable gathered;
  for (const Table* const table : tables) {
    CO_ASSIGN_OR_RETURN(
        TableStatistics statistics,
        co_await GatherStatistics(&database.world(), frame->visible_catalog(), table, snapshot,
                                  database.sizes().KnownRowsOf(table->id)));
    gathered[table->id] = std::make_shared<const TableStatistics>(std::move(statistics));
    if (gathered.size() == kStoredAtOnce || table == tables.back())
      CO_RETURN_IF_ERROR(co_await database.sizes().Adopt(std::exchange(gathered, {})));
  }
  co_return absl::OkStatus();
}

}  // namespace

Task<absl::Status> RunMaintenance(Frame* frame, ResultSink* sink) {
  const auto& command = frame->node<syntax::Maintenance>();
  for (const syntax::Maintenance::Target& target : command.targets) {
    CO_RETURN_IF_ERROR(CheckMaintenanceTarget(target, *frame));
  }
  CO_RETURN_IF_ERROR(CheckRightToMaintain(command, *frame, &frame->notices()));
  if (!command.notice.empty())
    frame->notices().push_back({.sqlstate = "00000", .message = command.notice});
  if (command.analyze) CO_RETURN_IF_ERROR(co_await AnalyzeTables(frame));
  co_return co_await sink->Complete(command.tag);
}

}  // namespace sql
