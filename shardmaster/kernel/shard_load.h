// ShardLoad: what a shard costs, as its leader reports it, and where it could be cut.
#ifndef SHARDMASTER_KERNEL_SHARD_LOAD_H_
#define SHARDMASTER_KERNEL_SHARD_LOAD_H_

#include <cstdint>
#include <string>
#include <vector>

#include "storage/key_range.h"

namespace shardmaster {

struct ShardLoad {
  double requests = 0;  // A second: reads and writes.
  double writes = 0;    // Of these, a second.
  uint64_t bytes = 0;   // In the store, roughly.
  // Its leader has counted for a while. Before, rates are little more than a guess, and no reason to do anything.
  bool settled = true;
  // It has looked how large the shard is.
  bool sized = true;
  // About half of the bytes are below it. Empty: it is not known, or there is none.
  storage::Key middle = {};
  // About half of the requests are below it. Empty: there is none, and `why_whole` says why.
  storage::Key half = {};
  // With it: seven keys, in their order. About an eighth of the requests is below the first, and between two.
  std::vector<storage::Key> eighths = {};
  std::string why_whole = {};

  friend bool operator==(const ShardLoad&, const ShardLoad&) = default;
};

// What a replica costs its node, and what the lead costs besides. An idle shard weighs 1, so that nodes without
// load are levelled by count, and others by what is done there.
inline double ReplicaWeight(const ShardLoad& load) {
  constexpr double kBytes = 64 << 20;
  constexpr double kWrites = 100;
  return 1 + static_cast<double>(load.bytes) / kBytes + load.writes / kWrites;
}
inline double LeadWeight(const ShardLoad& load) {
  constexpr double kRequests = 100;
  return 1 + load.requests / kRequests;
}

}  // namespace shardmaster

#endif  // SHARDMASTER_KERNEL_SHARD_LOAD_H_
