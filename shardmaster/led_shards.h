// Turns the leaders' reports into the shards of a picture. Any thread.
#ifndef SHARDMASTER_LED_SHARDS_H_
#define SHARDMASTER_LED_SHARDS_H_

#include <utility>
#include <vector>

#include "cluster/directory/shard_table.h"
#include "cluster/service.pb.h"
#include "shardmaster/kernel/picture.h"

namespace shardmaster {

struct LedShards {
  std::vector<Picture::Shard> shards;      // Sorted by key range.
  std::vector<cluster::ShardRecord> news;  // The records that are newer than the known ones.
};

LedShards ReadLedShards(
    std::vector<std::pair<runtime::NodeId, isochron::server::LeadsReply>> leaders,
    const cluster::ShardTable& known);

// Gives the shards the samples of a later report, unless their keys have changed since.
void ReadSamples(const isochron::server::LeadsReply& reply, std::vector<Picture::Shard>* shards);

}  // namespace shardmaster

#endif  // SHARDMASTER_LED_SHARDS_H_
