// Placements: reports each shard's placement rules, and explains those that are not met.
#ifndef SHARDMASTER_KERNEL_PLACEMENTS_H_
#define SHARDMASTER_KERNEL_PLACEMENTS_H_

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "shardmaster/kernel/picture.h"

namespace shardmaster {

struct Placement {
  storage::GroupId group;
  Rules rules;
  // Why the rules are not met. Empty if they are.
  std::string unmet = {};
};

// Returns one entry per shard, in the picture's order.
std::vector<Placement> ListPlacements(const Picture& picture);

// Says for each shard that is too large or too busy why it is not split. A sentence may contain
// keys, as txn::PrintKeys() writes them.
std::map<storage::GroupId, std::string> ExplainWholeShards(const Picture& picture);

// How far the shards of a named placement have come.
struct Progress {
  size_t shards = 0;
  std::string unmet = {};  // The first reason why it is not met. Empty if it is.
};
// Has an entry for each named placement that has keys.
std::map<std::string, Progress> ListProgress(const Picture& picture);

}  // namespace shardmaster

#endif  // SHARDMASTER_KERNEL_PLACEMENTS_H_
