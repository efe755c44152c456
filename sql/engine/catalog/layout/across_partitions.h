// Keys across partitions: unique indexes of a partitioned table that need not have its partition
// key (SC-ACROSS).
//
// Each leaf has an ordinary unique index with its own entries. The indexes of all leaves that are
// attached to one such key are *peers*. No two peers have an entry for the same values.
#ifndef SQL_ENGINE_CATALOG_LAYOUT_ACROSS_PARTITIONS_H_
#define SQL_ENGINE_CATALOG_LAYOUT_ACROSS_PARTITIONS_H_

#include <vector>

#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/objects/table.h"

namespace sql {

// The storage parameter that asks for such a key.
inline constexpr char kAcrossPartitions[] = "across_partitions";

struct TableIndex {
  const Table* table = nullptr;
  const Index* index = nullptr;
};

// Returns the keys across partitions to which the index is attached, the nearest first. The last
// one is its *origin*. The revision of that table changes whenever the peers do (SC-PARTITION).
std::vector<TableIndex> KeysAbove(const Catalog& catalog, const Table& table, const Index& index);
// Returns the indexes of the leaves that are attached to `origin`, at any depth.
std::vector<TableIndex> IndexesBelow(const Catalog& catalog, TableIndex origin);
// Returns the peers of a leaf's index, without the index itself.
std::vector<TableIndex> PeersOf(const Catalog& catalog, const Table& leaf, const Index& index);

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_LAYOUT_ACROSS_PARTITIONS_H_
