// Placements: for each shard what is wanted of it, and what is missing of that, in words.
#ifndef SHARDMASTER_KERNEL_PLACEMENTS_H_
#define SHARDMASTER_KERNEL_PLACEMENTS_H_

#include <string>
#include <vector>

#include "shardmaster/kernel/picture.h"

namespace shardmaster {

struct Placement {
  storage::GroupId group;
  Rules rules;
  // Why it is not as it is wanted. Empty: it is.
  std::string unmet = {};
  // Why it is not split although it is too large or too busy. Empty: it is neither, or will be.
  std::string whole = {};
};

// In the order of the picture's shards.
std::vector<Placement> ListPlacements(const Picture& picture);

}  // namespace shardmaster

#endif  // SHARDMASTER_KERNEL_PLACEMENTS_H_
