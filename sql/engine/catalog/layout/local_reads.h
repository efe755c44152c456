// The keys of the tables with the storage parameter local_reads (TX-LOCAL-READS).
#ifndef SQL_ENGINE_CATALOG_LAYOUT_LOCAL_READS_H_
#define SQL_ENGINE_CATALOG_LAYOUT_LOCAL_READS_H_

#include <vector>

#include "sql/engine/catalog/catalog.h"
#include "storage/key_range.h"

namespace sql {

// An interleaved table follows its root. False for an id that is not a table's.
bool HasLocalReads(const Catalog& catalog, TableId id);
// Returns the key range of each such table, sorted.
std::vector<storage::KeyRange> RangesWithLocalReads(const Catalog& catalog);
// Whether the user has set the parameter to off, so that the shard master must not give them.
bool BarsLocalReads(const Catalog& catalog, TableId id);

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_LAYOUT_LOCAL_READS_H_
