// KnownLoads: what shards cost when it was known last.
//
//   known.Complete(&picture);   // Each picture, before anything is decided by it.
//
// A leader that has only begun counts anew, and has not looked yet how large its shard is. Until it has, all nodes with a
// replica of a busy shard would seem to have little to do, and be sent others, which go back a moment later. So what a young
// leader cannot know is taken from the pictures before. A shard that was split has given each part as much as the others; one
// that took over its neighbour has the load of both.
//
// Cost:        a copy of the keys where shards begin and end.
// Concurrency: one loop.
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

  // The part that this shard has in what was known of its keys.
  Known Recall(const Picture& picture, const storage::KeyRange& range) const;
  void Remember(const Picture& picture);

  std::vector<Known> known_;  // Ascending, and without overlaps.
};

}  // namespace shardmaster

#endif  // SHARDMASTER_KERNEL_KNOWN_LOADS_H_
