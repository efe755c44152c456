#include "sql/engine/catalog/layout/placement_uses.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/stripes.h"
#include "storage/key_encoding.h"

namespace sql {
namespace {

std::string PlacementNameOf(const DatabaseDefinition* database) {
  if (database == nullptr) return "";
  const auto found =
      std::ranges::find(database->settings, std::string(kPlacementSetting), &StoredSetting::name);
  return found == database->settings.end() ? "" : found->value;
}

// Returns the table whose placement this one inherits, or null.
const Table* PlacedWith(const Catalog& catalog, const Table& table) {
  if (table.interleave_in) return catalog.FindTable(*table.interleave_in);
  if (table.sequence && table.sequence->owner_table)
    return catalog.FindTable(*table.sequence->owner_table);
  return catalog.ParentOf(table);
}

// Returns the placement that was given to the index or to one that it is attached to, or null.
const NamedPlacement* PlacementOfIndex(const Catalog& catalog, const Table* table,
                                       const Index* index) {
  while (index != nullptr) {
    if (const NamedPlacement* const own = FindPlacement(catalog, index->placement)) return own;
    table = catalog.ParentOf(*table);
    index = table == nullptr ? nullptr : table->FindIndex(index->parent);
  }
  return nullptr;
}

// Whether keys that are worth placing start with the table's id.
bool HasKeysToPlace(const Table& table) {
  if (table.temporary() && table.placement.empty()) return false;
  if (table.sequence) return !table.sequence->home;
  if (table.kind != Object::Kind::kStored || table.partitioning) return false;
  return !table.interleave_in || table.indexes.size() > 1;
}

bool HasStripeBetween(ObjectId low, ObjectId high) {
  for (uint32_t stripe = 0; stripe < kStripes; ++stripe) {
    if (low.value() < IdOfStripe(stripe) && IdOfStripe(stripe) < high.value()) return true;
  }
  return false;
}

// Collects the ranges of the objects, which must come in the order of their ids.
class PlacedRangeList {
 public:
  void Add(ObjectId object, storage::KeyRange range, const NamedPlacement* placement) {
    if (range.start == range.end) return;
    // No shard has the keys between two tables with dedicated shards.
    const bool covered = object.value() / kIdsPerPart < kOwnShardsPart || object == last_;
    if (placement != nullptr) {
      // A stripe has the records of all tables, so it must not follow the placement of some.
      const bool adjoins = last_placed_ && covered && !HasStripeBetween(last_, object);
      ranges_.push_back({std::move(range), placement, object, adjoins});
    }
    last_ = object;
    last_placed_ = placement != nullptr;
  }
  void AddTable(const Catalog& catalog, const Table& table) {
    std::map<storage::Key, const NamedPlacement*> indexes;
    for (const Index& index : table.indexes) {
      if (const NamedPlacement* const own = PlacementOfIndex(catalog, &table, &index))
        indexes[IndexPrefix(table.id, index.id)] = own;
    }
    const NamedPlacement* const placement = PlacementOf(catalog, table);
    storage::KeyRange rest = TableRange(table.id);
    for (const auto& [prefix, own] : indexes) {
      const storage::KeyRange entries = storage::PrefixRange(prefix);
      Add(table.id, {std::exchange(rest.start, entries.end), entries.start}, placement);
      Add(table.id, entries, own);
    }
    Add(table.id, std::move(rest), placement);
  }
  std::vector<PlacedRange> Take() { return std::move(ranges_); }

 private:
  std::vector<PlacedRange> ranges_;
  ObjectId last_;
  bool last_placed_ = false;
};

}  // namespace

const std::vector<NamedPlacement>& AllPlacements(const Catalog& catalog) {
  return catalog.FindDatabase(kInitialDatabase)->placements;
}

const NamedPlacement* FindPlacement(const Catalog& catalog, std::string_view name) {
  if (name.empty()) return nullptr;
  const std::vector<NamedPlacement>& all = AllPlacements(catalog);
  const auto found = std::ranges::find(all, name, &NamedPlacement::name);
  return found == all.end() ? nullptr : &*found;
}

const NamedPlacement* PlacementOf(const Catalog& catalog, const Table& table) {
  for (const Table* each = &table; each != nullptr; each = PlacedWith(catalog, *each)) {
    if (const NamedPlacement* const own = FindPlacement(catalog, each->placement)) return own;
  }
  return FindPlacement(catalog, PlacementNameOf(catalog.FindDatabase(table.database)));
}

std::map<std::string, std::vector<std::string>> UsersOfPlacements(const Catalog& catalog) {
  std::map<std::string, std::vector<std::string>> users;
  for (const DatabaseDefinition* database : catalog.databases()) {
    if (const std::string name = PlacementNameOf(database); !name.empty())
      users[name].push_back("database " + database->name);
  }
  for (const Table* table : catalog.tables()) {
    const auto add = [&](const std::string& placement, const char* kind, const std::string& name) {
      if (placement.empty()) return;
      std::string user = absl::StrCat(kind, " ", table->schema, ".", name);
      if (table->database != catalog.scope().database)
        absl::StrAppend(&user, " of database ", catalog.Find(table->database)->name);
      users[placement].push_back(std::move(user));
    };
    add(table->placement, "table", table->name);
    for (const Index& index : table->indexes) add(index.placement, "index", index.name);
  }
  return users;
}

std::vector<PlacedRange> PlacedRanges(const Catalog& catalog) {
  if (AllPlacements(catalog).empty()) return {};
  std::set<TableId> homes;  // They hold the counters of sequences, even if they have no rows.
  for (const Table* table :
       catalog.objects().Listed<Table>(ObjectSet::List::OfKind(Object::Kind::kSequence))) {
    if (table->sequence->home && !table->temporary()) homes.insert(*table->sequence->home);
  }
  PlacedRangeList list;
  for (const Object* object : catalog.objects().Listed()) {
    if (const Table* const table = object->As<Table>()) {
      if (HasKeysToPlace(*table) || homes.contains(table->id)) list.AddTable(catalog, *table);
    } else if (const auto* const database = object->As<DatabaseDefinition>()) {
      // Its keys are its large objects.
      list.Add(database->id, TableRange(database->id),
               FindPlacement(catalog, PlacementNameOf(database)));
    }
  }
  return list.Take();
}

}  // namespace sql
