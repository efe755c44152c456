#include "shardmaster/wants.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <vector>

#include "shardmaster/keys_in_use.h"
#include "sql/catalog/key_space.h"
#include "sql/catalog/local_reads.h"
#include "sql/catalog/placement_uses.h"
#include "sql/define/placements/storage_parameters.h"
#include "sql/rows/row_family.h"

namespace shardmaster {

using runtime::NodeId;
using storage::GroupId;
namespace wire = ::isochron::server;

namespace {

// Pins the possible boundaries of the founding shards. Databases are spread over these shards by
// id, so even an empty cluster must keep them.
void AddFoundingCuts(std::vector<storage::Key>* cuts) {
  for (const storage::KeyRange& range : sql::FoundingRanges(sql::kFoundingShardsMax)) {
    if (!range.start.empty()) cuts->push_back(range.start);
  }
}

void AddTableCuts(const sql::Catalog& catalog, std::vector<storage::Key>* cuts) {
  for (const sql::Table* table : catalog.tables()) {
    const absl::StatusOr<std::vector<storage::KeyRange>> ranges = sql::SplitRanges(catalog, *table);
    // Split points that no longer parse were written for an earlier set of columns.
    if (!ranges.ok()) continue;
    // The table's end is not pinned: the next keys belong to another such table or a dropped one.
    for (const storage::KeyRange& range : *ranges) cuts->push_back(range.start);
  }
}

// Adjusts the split keys so that no split separates a row from its interleaved children.
void CutBetweenFamilies(const sql::Catalog& catalog, Picture::Shard* shard) {
  ShardLoad& load = shard->load;
  for (storage::Key& cut : load.eighths) cut = sql::FamilyStart(catalog, cut);
  for (storage::Key* const cut : {&load.middle, &load.half}) {
    if (cut->empty()) continue;
    *cut = sql::FamilyStart(catalog, *cut);
    const bool is_middle = cut == &load.middle;
    if (is_middle ? shard->keys.DividedAt(*cut).has_value() : *cut > shard->keys.span().start)
      continue;
    cut->clear();
    load.why_whole = "one row and its interleaved children make up half of it";
  }
}

// A split among the rows of a dropped table would be merged away again.
void MarkUnused(const KeysInUse& used, Picture::Shard* shard) {
  const auto is_used = [&used](const storage::KeyRange& range) { return used.Overlaps(range); };
  shard->unused = std::ranges::none_of(shard->keys, is_used);
  ShardLoad& load = shard->load;
  if (load.middle.empty() || std::ranges::any_of(shard->keys.Within({load.middle, ""}), is_used))
    return;
  load.middle.clear();
  load.why_whole = "half of it is dropped data that awaits garbage collection";
}

// `cuts` are the sorted boundaries that users have asked for.
void MarkByHand(const KeysInUse& used, const std::vector<storage::Key>& cuts,
                Picture::Shard* shard) {
  const storage::Key own_shards =
      sql::TableRange(sql::TableId(uint64_t{sql::kOwnShardsPart} * sql::kIdsPerPart)).start;
  const auto table_of = [](const storage::Key& cut) {
    return sql::TableRange(sql::TableOfKey(cut));
  };
  const auto table_end = [&table_of](const storage::Key& cut) { return table_of(cut).end; };
  shard->by_hand = std::ranges::any_of(shard->keys, [&](const storage::KeyRange& range) {
    const auto cut = std::ranges::upper_bound(cuts, range.start, {}, table_end);
    if (cut != cuts.end() && storage::KeySet(range).Overlaps(table_of(*cut))) return true;
    const storage::KeyRange own{std::max(range.start, own_shards), range.end};
    return !own.empty() && used.Overlaps(own);
  });
}

// SH-JOIN: the tables of the first shard may be split off. No merge brings them back.
void AddSystemEnd(const KeysInUse& used, Picture* picture) {
  if (!picture->range_sets || picture->shards.empty()) return;
  const storage::Key end = sql::TableRange(sql::TableId(0)).end;
  picture->cuts.push_back(end);
  const storage::KeyRange tables{end, picture->shards.front().keys.span().end};
  if (!tables.empty() && used.Overlaps(tables)) picture->system_end = end;
}

// The hold was stamped by another node's clock, so it may lie in the future.
bool IsInForce(const wire::ShardWishes::Hold& hold, runtime::Timestamp now) {
  return std::chrono::abs(now - runtime::Timestamp(hold.at())) < std::chrono::minutes(1);
}

void MarkHeld(const wire::ShardWishes& wishes, runtime::Timestamp now, Picture* picture) {
  std::set<uint64_t> held;
  for (const auto& move : wishes.moves()) held.insert(move.group());
  for (const auto& hold : wishes.holds()) {
    if (IsInForce(hold, now)) held.insert(hold.group());
  }
  for (Picture::Shard& shard : picture->shards) shard.held = held.contains(shard.group.value());
}

// A named placement overrides all of a table's settings except the sizes. Neighbours with the same
// rules share their shards, so that their rows can commit together.
void AddPlaces(const wire::ShardWishes& wishes, const sql::Catalog& catalog, Picture* picture) {
  std::map<sql::TableId, Rules> own;
  for (const wire::ShardWishes::Table& wish : wishes.tables()) {
    const Rules rules = RulesOf(wish, picture->rules);
    // Skip a table that was dropped or whose rules equal the defaults.
    if (catalog.FindTable(sql::TableId(wish.table())) != nullptr && rules != picture->rules)
      own.emplace(wish.table(), rules);
  }
  std::vector<Picture::Place>& places = picture->places;
  for (const sql::PlacedRange& keys : sql::PlacedRanges(catalog)) {
    const auto found = own.find(keys.object);
    const Rules& sizes = found == own.end() ? picture->rules : found->second;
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
}

}  // namespace

Rules RulesOf(const wire::ShardWishes::Table& wish, Rules all) {
  if (wish.replicas() != 0) all.replicas = wish.replicas();
  if (wish.zones_size() > 0) all.zones = {wish.zones().begin(), wish.zones().end()};
  if (!wish.leader_zone().empty()) all.leader_zone = wish.leader_zone();
  if (wish.max_shard_size() != 0) all.bytes_max = wish.max_shard_size();
  if (wish.min_shard_size() != 0) all.bytes_min = wish.min_shard_size();
  // A higher minimum would merge the halves of a split again.
  all.bytes_min = std::min(all.bytes_min, all.bytes_max / 2);
  return all;
}

wire::ShardWishes::Table ChangeTable(sql::TableId table, const sql::TablePlacement& placement,
                                     wire::ShardWishes* wishes) {
  auto* const tables = wishes->mutable_tables();
  auto found = std::find_if(tables->begin(), tables->end(),
                            [table](const auto& wish) { return wish.table() == table.value(); });
  wire::ShardWishes::Table* const wish = found == tables->end() ? tables->Add() : &*found;
  wish->set_table(table.value());
  if (placement.replicas) wish->set_replicas(*placement.replicas);
  if (placement.zones) {
    wish->clear_zones();
    for (const std::string& zone : *placement.zones) wish->add_zones(zone);
  }
  if (placement.leader_zone) wish->set_leader_zone(*placement.leader_zone);
  if (placement.min_shard_size) wish->set_min_shard_size(*placement.min_shard_size);
  if (placement.max_shard_size) wish->set_max_shard_size(*placement.max_shard_size);
  return *wish;
}

void AddHold(GroupId group, runtime::Timestamp now, wire::ShardWishes* wishes) {
  const auto goes = [group, now](const wire::ShardWishes::Hold& hold) {
    return hold.group() == group.value() || !IsInForce(hold, now);
  };
  auto* const holds = wishes->mutable_holds();
  holds->erase(std::remove_if(holds->begin(), holds->end(), goes), holds->end());
  wire::ShardWishes::Hold* const hold = holds->Add();
  hold->set_group(group.value());
  hold->set_at(now.nanoseconds());
}

void AddWants(const isochron::server::ShardWishes& wishes, const sql::Catalog& catalog,
              runtime::Timestamp now, Picture* picture) {
  MarkHeld(wishes, now, picture);
  if (wishes.replicas() != 0) picture->rules.replicas = wishes.replicas();
  for (const uint32_t node : wishes.drained()) {
    const auto found = std::ranges::find(picture->nodes, NodeId(node), &Picture::Node::node);
    if (found != picture->nodes.end()) found->drained = true;
  }
  for (const auto& move : wishes.moves()) {
    picture->moves.push_back({GroupId(move.group()), NodeId(move.from()), NodeId(move.to())});
  }
  const KeysInUse used(catalog);
  for (Picture::Shard& shard : picture->shards) {
    CutBetweenFamilies(catalog, &shard);
    MarkUnused(used, &shard);
  }
  AddPlaces(wishes, catalog, picture);
  std::vector<storage::Key>& cuts = picture->cuts;
  for (const storage::Key& cut : wishes.cuts()) {
    (used.Contains(cut) ? cuts : picture->obsolete_cuts).push_back(cut);
  }
  AddTableCuts(catalog, &cuts);
  std::ranges::sort(cuts);
  for (Picture::Shard& shard : picture->shards) MarkByHand(used, cuts, &shard);
  AddFoundingCuts(&cuts);
  AddSystemEnd(used, picture);
  for (const storage::KeyRange& range : sql::RangesWithLocalReads(catalog)) {
    picture->edges.insert(picture->edges.end(), {range.start, range.end});
  }
  // A standby creates a single shard for a table with split_at, so the master must split it.
  if (catalog.is_standby()) AddTableCuts(catalog, &picture->due_cuts);
  std::ranges::sort(picture->due_cuts);
  std::sort(cuts.begin(), cuts.end());
  cuts.erase(std::unique(cuts.begin(), cuts.end()), cuts.end());
}

}  // namespace shardmaster
