// Decides whether a split spreads a shard's load, and takes its parts to their places (SH-CUT).
//
// One order begins such a split, and names all its parts. SplitTrials (trials.h) writes them into
// the later pictures, from which PlacePart() derives the other steps.
#ifndef SHARDMASTER_KERNEL_SPLITS_LOAD_SPLITS_H_
#define SHARDMASTER_KERNEL_SPLITS_LOAD_SPLITS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "shardmaster/kernel/ledger.h"
#include "shardmaster/kernel/order.h"

namespace shardmaster {

// A shard is split only if its request rate reaches this fraction of requests_max.
inline constexpr double kSplitShare = 0.05;

// The places that the parts of a shard could go to.
struct Homes {
  struct Home {
    runtime::NodeId node;
    int loop = 0;
  };

  std::vector<Home> others = {};  // The best first. The shard's present place keeps one part.
  double share_kept = 0;          // The kept part has at least this share of the load.
  // Their idle CPU time, against the time that all nodes now spend on the shard.
  double spare = 0;
  // The share of the shard's transactions whose clients are at the busy node. That node has to do
  // their added work too.
  double share_local = 0;
};

// Returns the shards that may soon need a split, and so need samples. They are few for each leader.
std::map<runtime::NodeId, std::vector<storage::GroupId>> ChooseSampled(const Picture& picture);

// Returns the first step of a split, if one pays. `why` says why it is needed.
std::optional<Order> SplitForLoad(const Ledger& ledger, size_t shard, Homes homes,
                                  const std::string& why);
// Whether that would return an order, if these tables had local reads.
bool WouldSplitPay(const Ledger& ledger, size_t shard, Homes homes,
                   const std::vector<uint64_t>& without);
// Returns a sentence on why no split pays, or "" if one does.
std::string WhyNoSplitPays(const Ledger& ledger, size_t shard, Homes homes);

// Returns a split that gives a new shard these keys, which must not include the shard's first.
Order SplitOff(const Picture::Shard& shard, storage::KeySet given);
// Returns a split into two sets that cuts few transactions and has a boundary near `near`.
std::optional<Order> SplitNear(const Ledger& ledger, size_t shard, const storage::Key& near);

// Splits a shard that has several parts, or takes a part one step towards its node.
std::optional<Order> PlacePart(Ledger* ledger, size_t shard);

}  // namespace shardmaster

#endif  // SHARDMASTER_KERNEL_SPLITS_LOAD_SPLITS_H_
