// TablePlacement: where a table's shards should be, and how large.
#ifndef SQL_ENGINE_DEFINE_PLACEMENTS_TABLE_PLACEMENT_H_
#define SQL_ENGINE_DEFINE_PLACEMENTS_TABLE_PLACEMENT_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace sql {

// The parameters of WITH (replicas = ..., zones = ..., ...). An unset field keeps the table's
// current setting, or else the cluster's default.
struct TablePlacement {
  std::optional<uint32_t> replicas = {};  // 0 selects the cluster's default.
  std::optional<std::vector<std::string>> zones = {};
  std::optional<std::string> leader_zone = {};
  std::optional<uint64_t> min_shard_size = {};  // In bytes; 0 selects the cluster's default.
  std::optional<uint64_t> max_shard_size = {};

  bool empty() const {
    return !replicas && !zones && !leader_zone && !min_shard_size && !max_shard_size;
  }
};

}  // namespace sql

#endif  // SQL_ENGINE_DEFINE_PLACEMENTS_TABLE_PLACEMENT_H_
