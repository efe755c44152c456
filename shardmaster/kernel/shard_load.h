// ShardLoad: a shard's load and size, as reported by its leader.
#ifndef SHARDMASTER_KERNEL_SHARD_LOAD_H_
#define SHARDMASTER_KERNEL_SHARD_LOAD_H_

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "storage/key_range.h"
#include "txn/kernel/load_sample.h"

namespace shardmaster {

struct ShardLoad {
  double requests = 0;  // Reads and writes per second.
  double writes = 0;    // Writes per second.
  uint64_t bytes = 0;   // Approximate size in the store.
  // Whether the leader has counted long enough for the rates to be reliable.
  bool settled = true;
  // Whether the leader has measured the shard's size.
  bool sized = true;
  // The key that roughly halves the bytes of the largest range. Empty if none is known.
  storage::Key middle = {};
  // Why the master has cleared `middle`, if it has.
  std::string why_whole = {};
  // The size of each range, or 0 until all are measured. Empty if the shard has only one.
  std::vector<uint64_t> range_bytes = {};
  // Recent transactions, the oldest first. The master asks for them only if it may need a split.
  std::vector<txn::LoadSample> samples = {};

  friend bool operator==(const ShardLoad&, const ShardLoad&) = default;
};

inline uint64_t LargestRangeBytes(const ShardLoad& load) {
  return load.range_bytes.empty() ? load.bytes : std::ranges::max(load.range_bytes);
}

// The load that a replica puts on its node. An idle shard weighs 1, so idle nodes are balanced by
// shard count and busy ones by their work.
inline double ReplicaWeight(const ShardLoad& load) {
  constexpr double kBytes = 64 << 20;
  constexpr double kWrites = 100;
  return 1 + static_cast<double>(load.bytes) / kBytes + load.writes / kWrites;
}

}  // namespace shardmaster

#endif  // SHARDMASTER_KERNEL_SHARD_LOAD_H_
