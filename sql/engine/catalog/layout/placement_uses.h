// Finds the named placement that holds for a table, an index or a range of keys.
//
// A restored object may name a placement that the cluster lacks. That name has no effect until the
// placement is created.
#ifndef SQL_ENGINE_CATALOG_LAYOUT_PLACEMENT_USES_H_
#define SQL_ENGINE_CATALOG_LAYOUT_PLACEMENT_USES_H_

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "sql/engine/catalog/catalog.h"
#include "storage/key_range.h"

namespace sql {

// The placement of a database is stored among its settings.
inline constexpr char kPlacementSetting[] = "isochron.placement";

const std::vector<NamedPlacement>& AllPlacements(const Catalog& catalog);
// Returns null if there is no such placement.
const NamedPlacement* FindPlacement(const Catalog& catalog, std::string_view name);

// Returns the placement of a table or sequence, or null. Without one of its own, it has that of the
// table that it is interleaved in, a partition of or owned by, and otherwise that of its database.
const NamedPlacement* PlacementOf(const Catalog& catalog, const Table& table);

// For each name of a placement, the objects that were given it, like "table public.orders".
std::map<std::string, std::vector<std::string>> UsersOfPlacements(const Catalog& catalog);

struct PlacedRange {
  storage::KeyRange range;
  const NamedPlacement* placement;
  ObjectId object;  // The table, sequence or database that owns the keys.
  // Whether no keys are in use between the previous range and this one, and shards cover that gap.
  bool adjoins = false;
};
// Returns the keys that have a placement, sorted and without overlaps.
std::vector<PlacedRange> PlacedRanges(const Catalog& catalog);

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_LAYOUT_PLACEMENT_USES_H_
