#include "shardmaster/wants.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>
#include <vector>

#include "shardmaster/kernel/sizes.h"
#include "shardmaster/keys_in_use.h"
#include "storage/key_space.h"

namespace shardmaster {

using runtime::NodeId;
using storage::GroupId;
namespace wire = ::isochron::server;

namespace {

// Pins the possible boundaries of the founding shards. Databases are spread over these shards by
// id, so even an empty cluster must keep them.
void AddFoundingCuts(std::vector<storage::Key>* cuts) {
  for (const storage::KeyRange& range : storage::FoundingRanges(storage::kFoundingShardsMax)) {
    if (!range.start.empty()) cuts->push_back(range.start);
  }
}

// Adjusts the middle so that no split separates a row from its interleaved children.
void CutBetweenFamilies(const RangeWishes& ranges, Picture::Shard* shard) {
  ShardLoad& load = shard->load;
  if (load.middle.empty()) return;
  load.middle = ranges.layout.family_start(load.middle);
  if (shard->keys.DividedAt(load.middle)) return;
  load.middle.clear();
  load.why_whole = "one row and its interleaved children make up half of it";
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
  const storage::Key own_shards = storage::IdPrefix(storage::kOwnShardsId);
  const auto same_id = [](const storage::Key& cut) {
    return storage::IdRange(storage::IdOfKey(cut));
  };
  const auto id_end = [&same_id](const storage::Key& cut) { return same_id(cut).end; };
  shard->by_hand = std::ranges::any_of(shard->keys, [&](const storage::KeyRange& range) {
    const auto cut = std::ranges::upper_bound(cuts, range.start, {}, id_end);
    if (cut != cuts.end() && storage::KeySet(range).Overlaps(same_id(*cut))) return true;
    const storage::KeyRange own{std::max(range.start, own_shards), range.end};
    return !own.empty() && used.Overlaps(own);
  });
}

// SH-JOIN: the tables of the first shard may be split off. No merge brings them back.
void AddSystemEnd(const KeysInUse& used, Picture* picture) {
  if (!picture->range_sets || picture->shards.empty()) return;
  const storage::Key end = storage::SystemRange().end;
  picture->cuts.push_back(end);
  const storage::KeyRange tables{end, picture->shards.front().keys.span().end};
  if (!tables.empty() && used.Overlaps(tables)) picture->system_end = end;
}

// A table that was dropped, or for which a user has wishes, is no longer a common table.
void KeepCommonTablesApart(const KeysInUse& used, Picture* picture) {
  std::erase_if(picture->common, [&](uint64_t table) {
    return !used.Overlaps(storage::IdRange(table)) || HasWishes(*picture, table) ||
           std::ranges::binary_search(picture->not_common, table);
  });
  for (const uint64_t table : picture->common) {
    const storage::KeyRange range = storage::IdRange(table);
    picture->edges.insert(picture->edges.end(), {range.start, range.end});
  }
  std::ranges::sort(picture->edges);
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

}  // namespace

Rules DefaultRules(const wire::ShardWishes& wishes, Rules rules) {
  if (wishes.replicas() != 0) rules.replicas = wishes.replicas();
  return rules;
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

void AddWants(const wire::ShardWishes& wishes, RangeWishes ranges, runtime::Timestamp now,
              Picture* picture) {
  MarkHeld(wishes, now, picture);
  picture->rules = DefaultRules(wishes, picture->rules);
  for (const uint32_t node : wishes.drained()) {
    const auto found = std::ranges::find(picture->nodes, NodeId(node), &Picture::Node::node);
    if (found != picture->nodes.end()) found->drained = true;
  }
  for (const auto& move : wishes.moves()) {
    picture->moves.push_back({GroupId(move.group()), NodeId(move.from()), NodeId(move.to())});
  }
  const auto has_samples = [](const Picture::Shard& shard) { return !shard.load.samples.empty(); };
  if (std::ranges::any_of(picture->shards, has_samples)) picture->used = ranges.used;
  std::ranges::sort(picture->used, {}, &storage::KeyRange::start);
  picture->layout = ranges.layout;
  const KeysInUse used(std::move(ranges.used));
  for (Picture::Shard& shard : picture->shards) {
    CutBetweenFamilies(ranges, &shard);
    MarkUnused(used, &shard);
  }
  picture->places = std::move(ranges.places);
  std::vector<storage::Key>& cuts = picture->cuts;
  for (const storage::Key& cut : wishes.cuts()) {
    (used.Contains(cut) ? cuts : picture->obsolete_cuts).push_back(cut);
  }
  cuts.insert(cuts.end(), ranges.cuts.begin(), ranges.cuts.end());
  std::ranges::sort(cuts);
  for (Picture::Shard& shard : picture->shards) MarkByHand(used, cuts, &shard);
  AddFoundingCuts(&cuts);
  AddSystemEnd(used, picture);
  for (const storage::KeyRange& range : ranges.apart) {
    picture->edges.insert(picture->edges.end(), {range.start, range.end});
  }
  picture->due_cuts = std::move(ranges.due_cuts);
  std::ranges::sort(picture->due_cuts);
  std::sort(cuts.begin(), cuts.end());
  cuts.erase(std::unique(cuts.begin(), cuts.end()), cuts.end());
  picture->not_common = std::move(ranges.not_common);
  std::ranges::sort(picture->not_common);
  KeepCommonTablesApart(used, picture);
}

}  // namespace shardmaster
