#include "sql/engine/catalog/layout/across_partitions.h"

#include <algorithm>
#include <vector>

namespace sql {

std::vector<TableIndex> KeysAbove(const Catalog& catalog, const Table& table, const Index& index) {
  std::vector<TableIndex> keys;
  if (!index.is_key() || &index == &table.primary()) return keys;
  for (TableIndex above = {&table, &index}; !above.index->parent.empty(); keys.push_back(above)) {
    // A plan for a partition must not depend on a parent that has no such key.
    above.table = catalog.unrecorded().ParentOf(*above.table);
    above.index = above.table != nullptr ? above.table->FindIndex(above.index->parent) : nullptr;
    if (above.index == nullptr || !above.index->across_partitions) break;
  }
  return keys;
}

std::vector<TableIndex> IndexesBelow(const Catalog& catalog, TableIndex origin) {
  if (!origin.table->partitioning) return {origin};
  std::vector<TableIndex> indexes;
  for (const Table* const partition : catalog.unrecorded().PartitionsOf(*origin.table)) {
    const auto copy = std::ranges::find(partition->indexes, origin.index->name, &Index::parent);
    if (copy == partition->indexes.end()) continue;
    const std::vector<TableIndex> more = IndexesBelow(catalog, {partition, &*copy});
    indexes.insert(indexes.end(), more.begin(), more.end());
  }
  return indexes;
}

std::vector<TableIndex> PeersOf(const Catalog& catalog, const Table& leaf, const Index& index) {
  const std::vector<TableIndex> keys = KeysAbove(catalog, leaf, index);
  if (keys.empty()) return {};
  std::vector<TableIndex> peers = IndexesBelow(catalog, keys.back());
  std::erase_if(peers, [&leaf](const TableIndex& peer) { return peer.table->id == leaf.id; });
  return peers;
}

}  // namespace sql
