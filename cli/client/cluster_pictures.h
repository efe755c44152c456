// Reads the views of schema isochron, and draws them: the shards, and the last commit's timeline.
#ifndef CLI_CLIENT_CLUSTER_PICTURES_H_
#define CLI_CLIENT_CLUSTER_PICTURES_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "cli/client/sql_client.h"
#include "cli/terminal/shard_chart.h"

namespace cli {

// The shards are in the order of their keys.
absl::StatusOr<ShardTables> AskShardTables(SqlClient* client);

// These return lines of text. On a screen, the long lines of the shards are folded.
absl::StatusOr<std::string> PictureOfShards(SqlClient* client);
// kSummary has five steps and the commit timestamp. kAll has each step and its shard.
enum class TimelineDetail : uint8_t { kSummary, kAll };
absl::StatusOr<std::string> PictureOfTimeline(SqlClient* client, TimelineDetail detail, int width);

}  // namespace cli

#endif  // CLI_CLIENT_CLUSTER_PICTURES_H_
