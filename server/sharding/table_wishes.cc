#include "server/sharding/table_wishes.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/layout/buckets.h"
#include "sql/engine/catalog/layout/local_reads.h"
#include "sql/engine/catalog/layout/placement_uses.h"
#include "sql/engine/catalog/layout/row_id_slices.h"
#include "sql/engine/define/placements/storage_parameters.h"
#include "sql/engine/rows/bucket_keys.h"
#include "sql/engine/rows/key_datum.h"
#include "sql/engine/rows/row_family.h"
#include "storage/key_encoding.h"
#include "storage/key_space.h"

namespace server {

namespace wire = ::isochron::server;

using shardmaster::Picture;
using shardmaster::Rules;

namespace {

// All other keys belong to dropped tables, dropped indexes or the old contents of truncated tables.
// Ids are never reused.
std::vector<storage::KeyRange> RangesOfIndexes(const sql::Catalog& catalog) {
  std::vector<storage::KeyRange> ranges;
  for (const sql::Table* table : catalog.tables()) {
    for (const sql::Index& index : table->indexes) {
      ranges.push_back(storage::PrefixRange(sql::IndexPrefix(table->id, index.id)));
    }
    if (table->indexes.empty()) continue;
    // The marks of shared row locks sort like the rows, so a cut can give them the same boundaries.
    ranges.push_back(
        storage::PrefixRange(sql::SharedMarksOf(sql::IndexPrefix(table->id, table->primary().id))));
  }
  return ranges;
}

std::vector<storage::Key> CutsOfTables(const sql::Catalog& catalog) {
  std::vector<storage::Key> cuts;
  for (const sql::Table* table : catalog.tables()) {
    const absl::StatusOr<std::vector<storage::KeyRange>> ranges = sql::SplitRanges(catalog, *table);
    // Split points that no longer parse were written for an earlier set of columns.
    if (!ranges.ok()) continue;
    // The table's end is not pinned: the next keys belong to another such table or a dropped one.
    for (const storage::KeyRange& range : *ranges) cuts.push_back(range.start);
  }
  return cuts;
}

// The first and the last bucket of an index share their shards with the keys around it.
std::vector<storage::Key> CutsOfBuckets(const sql::Catalog& catalog) {
  std::vector<storage::Key> cuts;
  for (const sql::Table* table : catalog.tables()) {
    // A partitioned table has no entries, and a temporary one has a single writer.
    if (table->partitioning || table->temporary()) continue;
    for (const sql::Index& index : table->indexes) {
      for (uint32_t bucket = 1; bucket < sql::BucketsOf(index); ++bucket)
        cuts.push_back(sql::BucketRange(table->id, index.id, bucket).start);
    }
  }
  return cuts;
}

// A named placement overrides all of a table's settings except the sizes. Neighbours with the same
// rules share their shards, so that their rows can commit together.
std::vector<Picture::Place> PlacesOfTables(const wire::ShardWishes& wishes,
                                           const sql::Catalog& catalog, const Rules& defaults) {
  std::map<sql::TableId, Rules> own;
  for (const wire::ShardWishes::Table& wish : wishes.tables()) {
    const Rules rules = RulesOfTable(wish, defaults);
    // Skip a table that was dropped or whose rules equal the defaults.
    if (catalog.FindTable(sql::TableId(wish.table())) != nullptr && rules != defaults)
      own.emplace(wish.table(), rules);
  }
  std::vector<Picture::Place> places;
  for (const sql::PlacedRange& keys : sql::PlacedRanges(catalog)) {
    const auto found = own.find(keys.object);
    const Rules& sizes = found == own.end() ? defaults : found->second;
    Rules rules{.replicas = keys.placement->Votes(),
                .bytes_max = sizes.bytes_max,
                .bytes_min = sizes.bytes_min,
                .placement = *keys.placement};
    if (keys.adjoins && places.back().rules == rules) {
      places.back().range.end = keys.range.end;
    } else {
      places.push_back({keys.range, std::move(rules)});
    }
  }
  const auto by_start = [](const Picture::Place& place) { return place.range.start; };
  // A table's own settings hold for the keys that no placement of an index has taken.
  std::vector<Picture::Place> rests;
  for (const auto& [table, rules] : own) {
    storage::KeyRange rest = sql::TableRange(table);
    auto place = std::ranges::partition_point(
        places, [&rest](const Picture::Place& one) { return one.range.end <= rest.start; });
    for (; place != places.end() && place->range.start < rest.end; ++place) {
      if (rest.start < place->range.start)
        rests.push_back({{rest.start, place->range.start}, rules});
      rest.start = place->range.end;
    }
    if (rest.start < rest.end) rests.push_back({rest, rules});
  }
  places.insert(places.end(), rests.begin(), rests.end());
  std::ranges::sort(places, {}, by_start);
  return places;
}

// Returns the shortest prefix of whole columns that has these bytes, if the key has columns.
storage::Key WholeValues(const sql::Catalog& catalog, const storage::Key& key, size_t bytes) {
  const sql::Table* const table = catalog.FindTable(sql::TableId(storage::IdOfKey(key)));
  if (table == nullptr) return key.substr(0, bytes);
  for (const sql::Index& index : table->indexes) {
    absl::string_view rest = key;
    if (index.inverted || !absl::ConsumePrefix(&rest, sql::IndexPrefix(table->id, index.id)))
      continue;
    rest = absl::ClippedSubstr(key, sql::StartOfColumns(*table, index));
    storage::KeyReader reader(rest);
    for (const sql::IndexColumn& column : index.columns) {
      if (key.size() - rest.size() >= bytes || column.by_extent ||
          !sql::TakeFromKey(table->columns[column.column].type, column.order, &reader).ok()) {
        break;
      }
      rest = reader.rest();
    }
    return key.substr(0, std::max(bytes, key.size() - rest.size()));
  }
  return key.substr(0, bytes);
}

std::vector<storage::Key> SlicesAt(const sql::Catalog& catalog, const storage::Key& start) {
  const sql::Table* const table = catalog.FindTable(sql::TableId(storage::IdOfKey(start)));
  if (table == nullptr || !sql::HasSlices(*table) ||
      start != sql::IndexPrefix(table->id, table->primary().id)) {
    return {};
  }
  std::vector<storage::Key> keys;
  keys.reserve(sql::kRowIdSlices + 1);
  for (size_t slice = 0; slice <= sql::kRowIdSlices; ++slice)
    keys.push_back(sql::StartOfSlice(*table, slice));
  return keys;
}

shardmaster::KeyLayout LayoutOf(const std::shared_ptr<const sql::Catalog>& catalog) {
  return {.family_start =
              [catalog](const storage::Key& key) { return sql::FamilyStart(*catalog, key); },
          .whole_values = [catalog](const storage::Key& key,
                                    size_t bytes) { return WholeValues(*catalog, key, bytes); },
          .slices = [catalog](const storage::Key& start) { return SlicesAt(*catalog, start); }};
}

}  // namespace

Rules RulesOfTable(const wire::ShardWishes::Table& wish, Rules all) {
  if (wish.replicas() != 0) all.replicas = wish.replicas();
  if (wish.zones_size() > 0) all.zones = {wish.zones().begin(), wish.zones().end()};
  if (!wish.leader_zone().empty()) all.leader_zone = wish.leader_zone();
  if (wish.max_shard_size() != 0) all.bytes_max = wish.max_shard_size();
  if (wish.min_shard_size() != 0) all.bytes_min = wish.min_shard_size();
  // A higher minimum would merge the halves of a split again.
  all.bytes_min = std::min(all.bytes_min, all.bytes_max / 2);
  return all;
}

runtime::Task<absl::StatusOr<shardmaster::RangeWishes>> ReadTableWishes(
    runtime::Task<absl::StatusOr<std::shared_ptr<const sql::Catalog>>> reading,
    const wire::ShardWishes* stored, Rules defaults) {
  CO_ASSIGN_OR_RETURN(const std::shared_ptr<const sql::Catalog> catalog,
                      co_await std::move(reading));
  shardmaster::RangeWishes wishes{.used = RangesOfIndexes(*catalog),
                                  .places = PlacesOfTables(*stored, *catalog, defaults),
                                  .apart = sql::RangesWithLocalReads(*catalog),
                                  .cuts = CutsOfTables(*catalog),
                                  .layout = LayoutOf(catalog)};
  for (const sql::Table* table : catalog->tables()) {
    if (sql::BarsLocalReads(*catalog, table->id)) wishes.not_common.push_back(table->id.value());
  }
  const std::vector<storage::Key> buckets = CutsOfBuckets(*catalog);
  wishes.cuts.insert(wishes.cuts.end(), buckets.begin(), buckets.end());
  // A standby creates a single shard for a table with split_at, so the master must split it.
  wishes.due_cuts = catalog->is_standby() ? wishes.cuts : buckets;
  co_return wishes;
}

}  // namespace server
