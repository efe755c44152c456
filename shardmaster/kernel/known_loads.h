// KnownLoads: remembers each shard's last known load. Call Complete() on every picture before
// passing it to Decide().
//
// A new leader starts its counters at zero and has not measured its shard's size. The nodes of a
// busy shard would then look idle and receive replicas that would soon move back. Complete()
// therefore fills in the missing figures from earlier pictures. A split divides the load evenly
// among the parts, and a merge adds the loads.
//
// Cost:        a copy of the keys where ranges begin and end.
// Concurrency: no synchronization.
#ifndef SHARDMASTER_KERNEL_KNOWN_LOADS_H_
#define SHARDMASTER_KERNEL_KNOWN_LOADS_H_

#include <cstdint>
#include <vector>

#include "shardmaster/kernel/picture.h"
#include "storage/key_range.h"

namespace shardmaster {

class KnownLoads {
 public:
  void Complete(Picture* picture);

 private:
  struct Known {
    storage::KeyRange range;
    double requests = 0;
    double writes = 0;
    uint64_t bytes = 0;
  };

  // Returns the share of the remembered load that falls to `keys`. `all` lists the ranges of the
  // present picture.
  Known Recall(const std::vector<RangeOfShard>& all, const storage::KeySet& keys) const;
  void Remember(const Picture& picture, const std::vector<RangeOfShard>& all);

  std::vector<Known> known_;  // Sorted by range, without overlaps.
};

}  // namespace shardmaster

#endif  // SHARDMASTER_KERNEL_KNOWN_LOADS_H_
