// Order: one change to one shard that the shard master requests, with its reason.
#ifndef SHARDMASTER_KERNEL_ORDER_H_
#define SHARDMASTER_KERNEL_ORDER_H_

#include <cstdint>
#include <optional>
#include <ostream>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "paxos/kernel/ballot.h"
#include "paxos/kernel/configuration.h"
#include "runtime/base/strong_id.h"
#include "shardmaster/kernel/splits/part.h"
#include "storage/ids.h"
#include "storage/key_set.h"

namespace shardmaster {

struct Order {
  enum class Kind : uint8_t {
    kAddLearner,
    kPromote,
    kRemove,
    kLead,
    kSplit,
    kMerge,
    kChangeLoop,
    kDivide,  // Makes two ranges of one. Both stay in the shard.
    kUnite,   // The reverse.
    // The master carries these out itself (SH-COMMON).
    kBeginLocalReads,
    kEndLocalReads,
  };
  // What a split is for.
  enum class Cause : uint8_t {
    kByHand,
    kLoad,
    kSize,
    kSettings,  // A table or an index needs shards of its own.
    kJoin,      // The first shard gives up its tables, so that they can join others.
  };

  Kind kind;
  storage::GroupId group;
  // The node of the affected replica. Only the first four kinds have one.
  runtime::NodeId node = {};
  paxos::ReplicaId replica = {};  // For kPromote, kRemove and kLead.
  storage::Key at = {};           // For kSplit, kDivide and kUnite: the boundary.
  storage::KeySet within = {};    // For kSplit: the new shard gets only keys of this set.
  storage::GroupId other = {};    // For kMerge: the shard that `group` absorbs.
  uint64_t other_generation = 0;
  int loop = 0;  // For kChangeLoop.
  // For the two kinds on local reads: the ids of the tables. `at` is the start of the first.
  std::vector<uint64_t> tables = {};
  // For kAddLearner. A witness is then promoted like a full replica, and a read-only replica never.
  // For kPromote and kRemove it only changes the text.
  paxos::MemberRole role = paxos::MemberRole::kFull;
  // For kPromote: the voter that the learner is paired with, if any (PX-RECONFIG).
  paxos::ReplicaId replaced = {};
  // For the first step of a split for load: all of its parts, and how many a transaction will use.
  std::vector<Part> parts = {};
  double parts_used = 1;
  // For kSplit. If samples chose the boundaries, they also say how much of the load is cut.
  Cause cause = Cause::kByHand;
  std::optional<double> share_cut = {};
  // A human-readable explanation for the log, with the measured figures.
  std::string reason = {};
  // SH-FENCE: the shard's state in the picture. The order is refused if that has changed.
  uint64_t generation = 0;
  storage::Slot configured_at = {};

  friend bool operator==(const Order&, const Order&) = default;
  // Prints the order without its reason.
  friend std::ostream& operator<<(std::ostream& out, const Order& order);
};

// Formats an order like "shard 7: split at accounts (1000)". `at` is the optional readable form of
// the split key.
std::string ToText(const Order& order, absl::string_view at = {});
// Returns the name shown in views, such as "add replica" or "split".
const char* KindName(Order::Kind kind);
// The same for a cause, such as "load" or "by hand".
const char* CauseName(Order::Cause cause);

// A weight with one decimal, for the reason of an order.
std::string FormatWeight(double weight);

}  // namespace shardmaster

#endif  // SHARDMASTER_KERNEL_ORDER_H_
