// Order: one step of one shard that the shard master wants, and why.
#ifndef SHARDMASTER_KERNEL_ORDER_H_
#define SHARDMASTER_KERNEL_ORDER_H_

#include <cstdint>
#include <ostream>
#include <string>

#include "absl/strings/string_view.h"
#include "paxos/kernel/ballot.h"
#include "runtime/strong_id.h"
#include "storage/ids.h"
#include "storage/key_range.h"

namespace shardmaster {

struct Order {
  enum class Kind : uint8_t {
    kAddLearner,
    kPromote,
    kRemove,
    kLead,
    kSplit,
    kMerge,
  };

  Kind kind;
  storage::GroupId group;
  // Where the replica is, or is to be. Not of kSplit and kMerge.
  runtime::NodeId node = {};
  paxos::ReplicaId replica = {};  // Of kPromote, kRemove and kLead.
  storage::Key at = {};           // Of kSplit: the new shard begins here.
  storage::GroupId other = {};    // Of kMerge: the right neighbour, which `group` takes over.
  uint64_t other_generation = 0;
  // In the words of whoever reads the log: what was seen, with its figures.
  std::string reason = {};
  // SH-FENCE: of the shard as it was seen. The order is refused if it has changed since.
  uint64_t generation = 0;
  storage::Slot configured_at = {};

  friend bool operator==(const Order&, const Order&) = default;
  // Without the reason.
  friend std::ostream& operator<<(std::ostream& out, const Order& order);
};

// "shard 7: split at accounts (1000)". `at`: the key of kSplit as its reader knows it; it may be left out.
std::string ToText(const Order& order, absl::string_view at = {});
// "add replica", "split": as views show it.
const char* KindName(Order::Kind kind);

// A weight with one decimal, for the reason of an order.
std::string FormatWeight(double weight);

}  // namespace shardmaster

#endif  // SHARDMASTER_KERNEL_ORDER_H_
