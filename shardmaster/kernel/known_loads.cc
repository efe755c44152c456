#include "shardmaster/kernel/known_loads.h"

#include <algorithm>
#include <span>

namespace shardmaster {

using storage::KeyRange;

namespace {

// Returns the elements of the sorted list `all` that overlap `range`.
template <typename Ranged>
std::span<const Ranged> Overlapping(const std::vector<Ranged>& all, const KeyRange& range) {
  const auto begin = std::ranges::partition_point(all, [&range](const Ranged& one) {
    return !one.range.end.empty() && one.range.end <= range.start;
  });
  const auto end = std::partition_point(begin, all.end(), [&range](const Ranged& one) {
    return range.end.empty() || one.range.start < range.end;
  });
  return {begin, end};
}

}  // namespace

void KnownLoads::Complete(Picture* picture) {
  const std::vector<RangeOfShard> all = ListRanges(*picture);
  for (Picture::Shard& shard : picture->shards) {
    ShardLoad& load = shard.load;
    if (load.settled && load.sized) continue;
    const Known known = Recall(all, shard.keys);
    if (!load.sized) load.bytes = known.bytes;
    if (load.settled) continue;
    load.requests = std::max(load.requests, known.requests);
    load.writes = std::max(load.writes, known.writes);
  }
  Remember(*picture, all);
}

KnownLoads::Known KnownLoads::Recall(const std::vector<RangeOfShard>& all,
                                     const storage::KeySet& keys) const {
  Known sum;
  for (const KeyRange& range : keys) {
    for (const Known& known : Overlapping(known_, range)) {
      // Two leaders may briefly report the same keys.
      const size_t parts = std::max<size_t>(Overlapping(all, known.range).size(), 1);
      sum.requests += known.requests / static_cast<double>(parts);
      sum.writes += known.writes / static_cast<double>(parts);
      sum.bytes += known.bytes / parts;
    }
  }
  return sum;
}

void KnownLoads::Remember(const Picture& picture, const std::vector<RangeOfShard>& all) {
  // Keep the entries of shards that are missing from the picture: they only lack a leader for now.
  std::erase_if(known_,
                [&all](const Known& known) { return !Overlapping(all, known.range).empty(); });
  const bool some_are_absent = !known_.empty();
  for (const auto& [range, index] : all) {
    const Picture::Shard& shard = picture.shards[index];
    const size_t parts = shard.keys.size();
    known_.push_back({range, shard.load.requests / static_cast<double>(parts),
                      shard.load.writes / static_cast<double>(parts), shard.load.bytes / parts});
  }
  if (!some_are_absent) return;
  std::ranges::sort(known_,
                    [](const Known& a, const Known& b) { return a.range.start < b.range.start; });
}

}  // namespace shardmaster
