// Draws shard placement in a terminal: a line for each shard, a column for each node.
#ifndef CLI_TERMINAL_SHARD_CHART_H_
#define CLI_TERMINAL_SHARD_CHART_H_

#include <cstdint>
#include <string>
#include <vector>

#include "cli/terminal/result_table.h"

namespace cli {

// Rows from the views of schema isochron. Each table has the listed columns in that order.
struct ShardTables {
  ResultTable nodes;  // Columns: node, zone, live, drained, leads, requests.
  // Columns: shard, start_key, end_key, tables, nodes, leader, bytes, requests, not_split,
  // witnesses, read_only.
  ResultTable shards;
  ResultTable operations;  // Running and recent operations. Columns: state, what, reason.
};

// Turns these columns of isochron.shards into text like "accounts from (10) below (20)".
std::string NameShardContents(const std::string& tables, const std::string& start_key,
                              const std::string& end_key);

// What happens to a line that is too long. One that cannot be folded stays as it is.
enum class LongLines : uint8_t { kCut, kFold };

// Fits the lines into `width` characters, but at least 40. Shards that hold nothing share a line.
std::vector<std::string> DrawShards(const ShardTables& tables, int width,
                                    LongLines long_lines = LongLines::kCut);

}  // namespace cli

#endif  // CLI_TERMINAL_SHARD_CHART_H_
