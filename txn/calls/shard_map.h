// ShardMap: maps keys to groups, and groups to the nodes of their replicas.
//
// Place:       below the gateway, which routes requests by it. Its answers are hints: each shard
//              refuses keys outside its own ranges (WRONG_RANGE), so a stale map only costs time.
// Concurrency: one loop.
#ifndef TXN_CALLS_SHARD_MAP_H_
#define TXN_CALLS_SHARD_MAP_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "runtime/base/strong_id.h"
#include "runtime/tasks/task.h"
#include "storage/ids.h"
#include "storage/key_range.h"

namespace txn {

struct ShardLocation {
  storage::GroupId group;
  // One range of the shard, which may have others. From FindGroup(), it spans them all.
  storage::KeyRange range;
  uint64_t generation = 0;  // The version of the shard's ranges.
  // The nodes that have its rows: no witnesses, and read-only replicas last.
  std::vector<runtime::NodeId> nodes = {};

  friend bool operator==(const ShardLocation&, const ShardLocation&) = default;
};

class ShardMap {
 public:
  virtual ~ShardMap() = default;

  // Returns the shard that is believed to contain the key, or nullopt if none is known.
  virtual std::optional<ShardLocation> Find(const storage::Key& key) const = 0;
  // Returns the shard with the keys just below `end`. An empty `end` means infinity.
  virtual std::optional<ShardLocation> FindBelow(const storage::Key& end) const = 0;
  virtual std::optional<ShardLocation> FindGroup(storage::GroupId group) const = 0;
  // Returns the first range that the shard has within `keys`, cut to them, if one is known.
  virtual std::optional<storage::KeyRange> FindWithin(storage::GroupId /*group*/,
                                                      const storage::KeyRange& /*keys*/) const {
    return std::nullopt;
  }

  // Reports that the group's entry is stale: the shard has moved, or has a new range of at least
  // this generation. Returns when the map has a newer entry, or fails with UNAVAILABLE.
  virtual runtime::Task<absl::Status> Refresh(storage::GroupId group, uint64_t generation) = 0;
};

// Splits the ranges at the boundaries that the map knows, also at those within a shard.
std::vector<storage::KeyRange> CutAtShards(const ShardMap& map,
                                           std::vector<storage::KeyRange> ranges);

// A map that never changes.
class StaticShardMap final : public ShardMap {
 public:
  // CHECKs that the ranges are not empty, and that no two of them overlap.
  explicit StaticShardMap(std::vector<ShardLocation> shards);

  std::optional<ShardLocation> Find(const storage::Key& key) const override;
  std::optional<ShardLocation> FindBelow(const storage::Key& end) const override;
  std::optional<ShardLocation> FindGroup(storage::GroupId group) const override;
  runtime::Task<absl::Status> Refresh(storage::GroupId group, uint64_t generation) override;

  const std::vector<ShardLocation>& shards() const { return shards_; }

 private:
  std::vector<ShardLocation> shards_;  // Sorted by range.
};

}  // namespace txn

#endif  // TXN_CALLS_SHARD_MAP_H_
