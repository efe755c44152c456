// ShardTable: the newest known record of each shard, by number and by key.
//
// Copies share their memory (chunked_map.h), so a node keeps each record once for all its loops.
#ifndef CLUSTER_DIRECTORY_SHARD_TABLE_H_
#define CLUSTER_DIRECTORY_SHARD_TABLE_H_

#include <cstddef>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "cluster/directory/chunked_map.h"
#include "paxos/kernel/configuration.h"
#include "paxos/kernel/entry.h"
#include "storage/ids.h"
#include "txn/calls/shard_map.h"
#include "txn/shard/commands.h"

namespace cluster {

struct ShardRecord {
  storage::GroupId group;
  txn::ShardDescriptor descriptor = {};
  paxos::Configuration configuration = {};
  // The log slot of `configuration`, or 0 for the initial configuration.
  paxos::Slot configured_at = {};

  friend bool operator==(const ShardRecord&, const ShardRecord&) = default;
};

class ShardTable {
 public:
  using ByGroup = ChunkedMap<storage::GroupId, ShardRecord>;

  // Whether the record has newer ranges or newer members than the table.
  bool IsNews(const ShardRecord& shard) const;
  // Takes what is newer. Returns true if the table changed.
  bool Merge(const ShardRecord& shard);

  const ByGroup& by_group() const { return by_group_; }
  // Returns null for an unknown shard.
  const ShardRecord* FindRecord(storage::GroupId group) const;
  // The shards that have keys of `range` or begin just before it, in key order. A shard appears
  // once for each of those ranges.
  std::vector<storage::GroupId> Covering(const storage::KeyRange& range, size_t count_max) const;
  // Whether the keys directly after a range of this shard belong to no known shard.
  bool HasGapBehind(storage::GroupId group) const;

  // As in txn::ShardMap. The first two extend the range to the start of the next known one.
  // Requests for keys that were just split off thus go to a shard that refuses them, and the
  // caller refreshes the map.
  std::optional<txn::ShardLocation> Find(const storage::Key& key) const;
  std::optional<txn::ShardLocation> FindBelow(const storage::Key& end) const;
  std::optional<txn::ShardLocation> FindGroup(storage::GroupId group) const;
  std::optional<storage::KeyRange> FindWithin(storage::GroupId group,
                                              const storage::KeyRange& keys) const;

  friend bool operator==(const ShardTable&, const ShardTable&) = default;

 private:
  using ByStart = ChunkedMap<std::pair<storage::Key, storage::GroupId>, std::monostate>;

  ByStart::Iterator FirstAfter(const storage::Key& key) const;
  std::optional<txn::ShardLocation> Before(ByStart::Iterator next) const;

  ByGroup by_group_;
  // Has an entry for each range of each shard. If a stale record has the same start as
  // another, the higher number counts.
  ByStart by_start_;
};

}  // namespace cluster

#endif  // CLUSTER_DIRECTORY_SHARD_TABLE_H_
