// Part: some keys of a shard that is split for its load, and the place where they are to be led.
#ifndef SHARDMASTER_KERNEL_SPLITS_PART_H_
#define SHARDMASTER_KERNEL_SPLITS_PART_H_

#include "runtime/base/strong_id.h"
#include "storage/key_set.h"

namespace shardmaster {

struct Part {
  storage::KeySet keys;
  runtime::NodeId node;
  int loop = 0;
  // The share of the shard's load that uses several parts. All parts have the same.
  double share_cut = 0;

  friend bool operator==(const Part&, const Part&) = default;
};

}  // namespace shardmaster

#endif  // SHARDMASTER_KERNEL_SPLITS_PART_H_
