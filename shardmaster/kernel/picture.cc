#include "shardmaster/kernel/picture.h"

#include <algorithm>
#include <tuple>

namespace shardmaster {

std::vector<RangeOfShard> ListRanges(const Picture& picture) {
  std::vector<RangeOfShard> ranges;
  ranges.reserve(picture.shards.size());
  for (size_t shard = 0; shard < picture.shards.size(); ++shard) {
    for (const storage::KeyRange& range : picture.shards[shard].keys)
      ranges.push_back({range, shard});
  }
  if (ranges.size() == picture.shards.size()) return ranges;
  std::ranges::sort(ranges, [](const RangeOfShard& a, const RangeOfShard& b) {
    return std::tie(a.range.start, a.shard) < std::tie(b.range.start, b.shard);
  });
  return ranges;
}

}  // namespace shardmaster
