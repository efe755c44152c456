#include "server/region_view.h"

#include <algorithm>
#include <optional>
#include <utility>

namespace server {
namespace {

bool VotesInside(cluster::ShardDirectory* directory, const std::string& region,
                 const storage::KeyRange& range) {
  const cluster::Directory& known = directory->known();
  const auto is_inside = [&](const paxos::Member& member) {
    const auto node = known.nodes().find(member.node);
    return !member.voter || (node != known.nodes().end() && node->second.region == region);
  };
  for (storage::Key key = range.start;;) {
    const std::optional<txn::ShardLocation> shard = directory->Find(key);
    const auto record = shard ? known.shards().find(shard->group) : known.shards().end();
    if (record == known.shards().end()) return false;
    if (!std::ranges::all_of(record->second.configuration.members(), is_inside)) return false;
    key = shard->range.end;
    if (!range.Contains(key)) return true;
  }
}

}  // namespace

sql::RegionView ViewFromRegion(std::string region, cluster::ShardDirectory* directory) {
  const auto has_other_regions = [region, directory] {
    return std::ranges::any_of(directory->known().nodes(),
                               [&](const auto& one) { return one.second.region != region; });
  };
  return {.region = region,
          .has_other_regions = has_other_regions,
          .votes_inside = std::bind_front(VotesInside, directory, region)};
}

}  // namespace server
