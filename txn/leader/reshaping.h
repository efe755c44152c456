// Orders that change which keys a shard has (SH-SPLIT, SH-MERGE), and which of them cannot be carried out.
//
// Fenced:      an order names the generation of the shard that it was made for, and is refused when that has
//              passed (SH-FENCE). So one that comes late, or twice, does nothing.
// Errors:      one sentence that says what is so instead. FAILED_PRECONDITION: the shards are not, or not any
//              more, what the order takes them for; INVALID_ARGUMENT: it makes no sense for any.
#ifndef TXN_LEADER_RESHAPING_H_
#define TXN_LEADER_RESHAPING_H_

#include <cstdint>

#include "absl/status/status.h"
#include "paxos/kernel/configuration.h"
#include "txn/shard/commands.h"

namespace txn {

// The shard keeps the keys below `at`; the others go to `child`, which begins with the same members.
// Nobody has ever used the number of `child`.
struct SplitOrder {
  uint64_t generation = 0;
  Key at;
  GroupId child;

  friend bool operator==(const SplitOrder&, const SplitOrder&) = default;
};

// The shard gets the keys of its right neighbour, which ends.
struct MergeOrder {
  uint64_t generation = 0;
  GroupId right;
  uint64_t right_generation = 0;

  friend bool operator==(const MergeOrder&, const MergeOrder&) = default;
};

// SH-FENCE: an order is for one generation.
absl::Status CheckGeneration(GroupId group, const ShardDescriptor& shard, uint64_t generation);

absl::Status CheckSplit(GroupId group, const ShardDescriptor& shard, const SplitOrder& order);

// What is known of a neighbour.
struct MergePartner {
  GroupId group;
  const ShardDescriptor& shard;
  const paxos::Configuration& members;
};
absl::Status CheckMerge(const MergePartner& left, const MergePartner& right,
                        const MergeOrder& order);

}  // namespace txn

#endif  // TXN_LEADER_RESHAPING_H_
