// ShardUses: counts a gateway's transactions by shard, so that the shard master can move leaders to
// their clients (SH-LEAD). The counts do not depend on which replica serves a request.
//
// Concurrency: one loop.
#ifndef TXN_KERNEL_SHARD_USES_H_
#define TXN_KERNEL_SHARD_USES_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>

#include "storage/ids.h"

namespace txn {

struct ShardUses {
  using Pair = std::pair<storage::GroupId, storage::GroupId>;
  // Further pairs are not counted. Frequent pairs appear early, so they are among the counted.
  static constexpr size_t kPairsMax = 4096;

  // Counts one transaction in `group`.
  void Count(storage::GroupId group) { ++transactions[group]; }
  // The same for a read-write transaction, whose group with the lowest number is `first`.
  void Count(storage::GroupId group, storage::GroupId first) {
    Count(group);
    if (group == first) return;
    const Pair pair(first, group);
    if (together.size() < kPairsMax || together.contains(pair)) ++together[pair];
  }

  std::map<storage::GroupId, uint32_t> transactions = {};
  std::map<Pair, uint32_t> together = {};
  // The single reads that any replica may serve (TX-LOCAL-READS). They attract no leader.
  std::map<storage::GroupId, uint32_t> local_reads = {};
};

}  // namespace txn

#endif  // TXN_KERNEL_SHARD_USES_H_
