#include "shardmaster/led_shards.h"

#include <algorithm>
#include <set>
#include <tuple>

#include "cluster/directory/records.h"
#include "shardmaster/master_records.h"

namespace shardmaster {

LedShards ReadLedShards(std::vector<std::pair<runtime::NodeId, wire::LeadsReply>> leaders,
                        const cluster::ShardTable& known) {
  std::set<runtime::NodeId> live;
  for (const auto& [leader, reply] : leaders) live.insert(leader);
  LedShards all;
  for (auto& [leader, whole] : leaders) {
    const wire::LeadsReply reply = std::move(whole);  // Each is freed as soon as it is read.
    for (const wire::LeadsReply::Led& led : reply.shards()) {
      absl::StatusOr<cluster::ShardRecord> shard = cluster::Decode(led.shard());
      if (!shard.ok()) continue;
      if (known.IsNews(*shard)) all.news.push_back(*shard);
      if (shard->descriptor.keys.empty()) continue;  // The shard was merged away.
      all.shards.push_back({.group = shard->group,
                            .keys = std::move(shard->descriptor.keys),
                            .generation = shard->descriptor.generation,
                            .configuration = std::move(shard->configuration),
                            .configured_at = shard->configured_at,
                            .leader = leader,
                            .load = Decode(led.load()),
                            .absent = {led.absent().begin(), led.absent().end()},
                            .outrun = {led.outrun().begin(), led.outrun().end()},
                            .loop = static_cast<int>(led.loop()),
                            .scattered = led.scattered()});
      Picture::Shard& added = all.shards.back();
      added.load.range_bytes.resize(added.keys.size() > 1 ? added.keys.size() : 0);
      for (const uint32_t node : led.filling()) {
        if (live.contains(runtime::NodeId(node))) added.filling.emplace_back(node);
      }
    }
  }
  std::ranges::sort(all.shards, {}, [](const Picture::Shard& shard) {
    return std::tie(shard.keys.span().start, shard.group);
  });
  return all;
}

void ReadSamples(const wire::LeadsReply& reply, std::vector<Picture::Shard>* shards) {
  for (const wire::LeadsReply::Led& led : reply.shards()) {
    if (led.load().samples().empty()) continue;
    const auto shard =
        std::ranges::find(*shards, storage::GroupId(led.shard().group()), &Picture::Shard::group);
    if (shard != shards->end() && shard->generation == led.shard().generation())
      shard->load.samples = Decode(led.load()).samples;
  }
}

}  // namespace shardmaster
