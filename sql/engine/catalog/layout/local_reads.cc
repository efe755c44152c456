#include "sql/engine/catalog/layout/local_reads.h"

#include "sql/engine/catalog/key_space.h"

namespace sql {
namespace {

const Table* FindOutermost(const Catalog& catalog, TableId id) {
  const Table* table = catalog.FindTable(id);
  while (table != nullptr && table->interleave_in) table = catalog.FindTable(*table->interleave_in);
  return table;
}

}  // namespace

bool HasLocalReads(const Catalog& catalog, TableId id) {
  const Table* const table = FindOutermost(catalog, id);
  return table != nullptr && table->local_reads;
}

bool BarsLocalReads(const Catalog& catalog, TableId id) {
  const Table* const table = FindOutermost(catalog, id);
  return table != nullptr && table->bars_local_reads;
}

std::vector<storage::KeyRange> RangesWithLocalReads(const Catalog& catalog) {
  std::vector<storage::KeyRange> ranges;
  for (const Table* table : catalog.tables()) {
    if (HasLocalReads(catalog, table->id)) ranges.push_back(TableRange(table->id));
  }
  return ranges;
}

}  // namespace sql
