// RangeWishes: what the floor above wants for ranges of keys. This is all that the shard master
// knows about the data.
//
// The paper's placement driver moves *directories*: keys with a common prefix, which the
// application has tagged with a named placement. Here `layout` tells where such a prefix
// begins, and `places` has the tags. A node derives the wishes from its tables
// (server/sharding/table_wishes.h). A cluster without SQL can state them directly.
//
// Wishes are goals, which the master reaches in single steps. It stores none of them, and asks
// again for each picture. A wish that is withdrawn therefore ends with the next round.
#ifndef SHARDMASTER_RANGE_WISHES_H_
#define SHARDMASTER_RANGE_WISHES_H_

#include <functional>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "shardmaster/kernel/key_layout.h"
#include "shardmaster/kernel/picture.h"
#include "storage/key_range.h"

namespace isochron::server {
class ShardWishes;
}

namespace shardmaster {

struct RangeWishes {
  // The keys that are in use besides the system rows: finite, without overlaps, in any order. All
  // other keys are garbage. A split may give each of these ranges a boundary of its own. An idle
  // shard without used keys is merged at any size, and an operator's cut among unused keys is
  // forgotten.
  std::vector<storage::KeyRange> used = {};
  // The ranges whose replicas, leaders or sizes have rules of their own. Each gets its own shards.
  // They are sorted, without overlaps.
  std::vector<Picture::Place> places = {};
  // Ranges that keep the default rules, but share no shard with other keys. Sorted likewise.
  std::vector<storage::KeyRange> apart = {};
  // The ids (storage/key_space.h) whose keys the master must not give local reads, in any order.
  std::vector<uint64_t> not_common = {};
  // Boundaries that no automatic merge removes, in any order. Shards with keys of the same id
  // (storage/key_space.h) are never joined.
  std::vector<storage::Key> cuts = {};
  // Keys at which the master splits, unless a shard starts there already. In any order.
  std::vector<storage::Key> due_cuts = {};
  KeyLayout layout = {};
};

// Returns the present wishes. It is called on the master's loop. After an error, the master decides
// nothing in that round.
//
// `stored` is the master's row (master_rows.h), in which the floor above may keep settings too. It
// lives until the task ends. It was read before the call, so the wishes must not be older: an
// operator's cut in new data would be taken for garbage. `defaults` are the rules of all keys that
// have no place.
using WishSource = std::function<runtime::Task<absl::StatusOr<RangeWishes>>(
    const isochron::server::ShardWishes* stored, Rules defaults)>;

}  // namespace shardmaster

#endif  // SHARDMASTER_RANGE_WISHES_H_
