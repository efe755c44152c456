#include "txn/gateway/snapshots/newest_nearby.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <utility>

#include "runtime/base/threshold.h"
#include "runtime/tasks/when.h"
#include "txn/gateway/session_errors.h"

namespace txn {

using runtime::Duration;
using runtime::Task;
using runtime::Timestamp;

namespace {

constexpr runtime::Threshold kShardsAskedMax{32, 1};
// The followers of an idle shard hear of its safe time once a second.
constexpr Duration kIdleFollowerLag = std::chrono::milliseconds(1250);

// Returns the shards' ranges that `ranges` touch, each narrowed to the span that is touched. It
// stops when it has more than kShardsAskedMax.
std::map<Key, ShardLocation> ShardsOfRanges(const ShardMap& map, std::vector<KeyRange> ranges) {
  std::ranges::sort(ranges, {}, &KeyRange::start);
  std::map<Key, ShardLocation> shards;
  for (KeyRange& range : ranges) {
    while (std::optional<ShardLocation> shard = map.Find(range.start)) {
      const bool is_last = shard->range.Contains(range);
      const Key start = shard->range.start;
      shard->range = Intersection(shard->range, range);
      range.start = shard->range.end;
      shards.try_emplace(start, *shard).first->second.range.end = shard->range.end;
      if (shards.size() > kShardsAskedMax) return shards;
      if (is_last) break;
    }
  }
  return shards;
}

}  // namespace

Task<absl::StatusOr<Timestamp>> FindNewestNearby(GatewayCore* core, std::vector<KeyRange> ranges,
                                                 Duration staleness,
                                                 std::vector<NodeId> neighbours) {
  const absl::StatusOr<Timestamp> now = core->NowLatest();
  if (!now.ok()) co_return ReadError(now.status());
  const Timestamp oldest = *now - staleness;
  const auto shards = ShardsOfRanges(core->map(), std::move(ranges));
  if (shards.size() > kShardsAskedMax)
    co_return std::max(oldest, *now - kIdleFollowerLag - core->world().network().round_trip());

  Timestamp newest = std::max(oldest, core->Passed());
  neighbours.insert(neighbours.begin(), core->world().node());
  std::vector<Task<std::optional<Timestamp>>> asking;
  for (const auto& [start, shard] : shards) {
    const auto near = std::ranges::find_first_of(neighbours, shard.nodes);
    if (near != neighbours.end())
      asking.push_back(core->replicas().SafeTimeAt(*near, shard.group, shard.range, newest));
  }
  for (const std::optional<Timestamp>& safe : co_await runtime::WhenAll(std::move(asking))) {
    if (safe && *safe >= oldest) newest = std::min(newest, *safe);
  }
  co_return newest;
}

}  // namespace txn
