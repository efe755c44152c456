// The orders that change a shard's ranges, and their validation (SH-SPLIT, SH-MERGE, SH-RANGES).
//
// Fencing:     an order names a shard generation and is refused once that has passed (SH-FENCE). A
//              late or duplicate order therefore has no effect.
// Errors:      FAILED_PRECONDITION if the shards' state does not match the order; INVALID_ARGUMENT
//              if the order could never be valid. The message describes the actual state.
#ifndef TXN_LEADER_RESHAPING_H_
#define TXN_LEADER_RESHAPING_H_

#include <cstdint>

#include "absl/status/status.h"
#include "paxos/kernel/configuration.h"
#include "txn/shard/commands.h"

namespace txn {

// The shard's keys from `at` on that are `within` a set go to the new group `child`, which starts
// with the same members. The id `child` must never have been used.
struct SplitOrder {
  uint64_t generation = 0;
  Key at;
  GroupId child;
  KeySet within = {};

  KeySet GivenBy(const ShardDescriptor& shard) const {
    return shard.keys.Within(within).Within({at, ""});
  }
  friend bool operator==(const SplitOrder&, const SplitOrder&) = default;
};

// The shard takes over all keys of the shard `right`, which then closes.
struct MergeOrder {
  uint64_t generation = 0;
  GroupId right;
  uint64_t right_generation = 0;

  friend bool operator==(const MergeOrder&, const MergeOrder&) = default;
};

// Fails unless the shard has the generation that the order names (SH-FENCE).
absl::Status CheckGeneration(GroupId group, const ShardDescriptor& shard, uint64_t generation);

absl::Status CheckSplit(GroupId group, const ShardDescriptor& shard, const SplitOrder& order);
absl::Status CheckDivide(GroupId group, const ShardDescriptor& shard, const Divide& order);

// The state of one of the two shards in a merge.
struct MergePartner {
  GroupId group;
  const ShardDescriptor& shard;
  const paxos::Configuration& members;
};
// Without `range_sets`, the right shard must begin where the left one ends.
absl::Status CheckMerge(const MergePartner& left, const MergePartner& right,
                        const MergeOrder& order, bool range_sets);

}  // namespace txn

#endif  // TXN_LEADER_RESHAPING_H_
