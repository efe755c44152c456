#include "sql/engine/frame/transaction/read_time.h"

#include <memory>
#include <utility>

#include "sql/engine/catalog/key_space.h"
#include "sql/engine/plan/bind/table_expression.h"
#include "sql/engine/plan/conditions/partition_tree.h"

namespace sql {
namespace {

void AddRangesOfTable(const Catalog& catalog, TableId id, std::vector<txn::KeyRange>* ranges) {
  const Table* const table = catalog.FindTable(id);
  if (table == nullptr) return;
  if (!table->partitioning) {
    ranges->push_back(TableRange(id));
    if (table->interleave_in) AddRangesOfTable(catalog, *table->interleave_in, ranges);
  } else if (const PartitionTree* const tree = PartitionTreeOf(catalog, *table).value_or(nullptr)) {
    for (const PartitionTree::Leaf& leaf : tree->leaves())
      AddRangesOfTable(catalog, leaf.table->id, ranges);
  }
}

}  // namespace

runtime::Task<absl::StatusOr<runtime::Timestamp>> NewestNearby(
    SchemaService* schema, runtime::Duration staleness, std::optional<std::vector<TableId>> tables,
    const std::vector<runtime::NodeId>* neighbours) {
  VersionedCatalog& catalogs = schema->catalogs();
  std::vector<txn::KeyRange> ranges;
  if (!tables) {
    ranges.emplace_back();  // All keys.
  } else {
    const std::shared_ptr<const Catalog> catalog = catalogs.LastKnown();
    for (const TableId id : *tables) AddRangesOfTable(*catalog, id, &ranges);
    if (!catalogs.Leased())
      ranges.push_back(txn::PointRange(SystemPrefix(SystemRows::kCatalogVersion)));
  }
  return schema->gateway().NewestNearby(std::move(ranges), staleness, *neighbours);
}

}  // namespace sql
