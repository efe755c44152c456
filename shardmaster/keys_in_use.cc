#include "shardmaster/keys_in_use.h"

#include <algorithm>
#include <utility>

#include "storage/key_space.h"

namespace shardmaster {

KeysInUse::KeysInUse(std::vector<storage::KeyRange> used) : ranges_(std::move(used)) {
  ranges_.push_back(storage::SystemRange());
  std::ranges::sort(ranges_, {}, &storage::KeyRange::start);
}

bool KeysInUse::Overlaps(const storage::KeyRange& range) const {
  const auto next = std::ranges::upper_bound(ranges_, range.start, {}, &storage::KeyRange::end);
  return next != ranges_.end() && (range.end.empty() || next->start < range.end);
}

}  // namespace shardmaster
