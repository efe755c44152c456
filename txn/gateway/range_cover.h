// RangeCover: a bounded number of ranges that cover any number of keys (TX-ESCALATE).
//
// To stay within its size, it joins the neighbours with the longest common prefix. The rows of one
// index are thus joined before any gap between two indexes or tables. It never
// joins across a wall, because the keys between two ranges of a shard belong to other shards.

#ifndef TXN_GATEWAY_RANGE_COVER_H_
#define TXN_GATEWAY_RANGE_COVER_H_

#include <cstddef>
#include <limits>
#include <set>
#include <vector>

#include "absl/strings/string_view.h"
#include "txn/kernel/lock.h"
#include "txn/kernel/range_set.h"

namespace txn {

class RangeCover {
 public:
  explicit RangeCover(size_t bytes_max) : bytes_max_(bytes_max) {}

  // Keeps the keys below `key` apart from the others. Call it before any of the others is added.
  void AddWall(const Key& key) { walls_.insert(key); }
  void Add(KeyRange range);
  // Adds a single key. It is cheap for ascending keys that lie as close as some joined before.
  void AddKey(absl::string_view key);
  // Whether the keys lie as close as some that were joined.
  bool AreClose(absl::string_view a, absl::string_view b) const {
    const auto bytes = static_cast<size_t>(joined_prefix_);
    return a.substr(0, bytes) == b.substr(0, bytes);
  }
  // Returns sorted, disjoint ranges within the size, or else one between any two walls. They reach
  // no further than the lowest and the highest key added.
  const std::vector<KeyRange>& Ranges();

 private:
  void JoinOverlapping();
  bool HasWallIn(const Key& end, absl::string_view next_start) const;
  // Closes the narrower half of the gaps without a wall. Returns false if there is none.
  bool JoinClosest();

  size_t bytes_max_;
  size_t bytes_ = 0;
  // The common prefix of the widest gap that was closed.
  ptrdiff_t joined_prefix_ = std::numeric_limits<ptrdiff_t>::max();
  std::vector<KeyRange> ranges_;
  std::set<Key> walls_;
};

}  // namespace txn

#endif  // TXN_GATEWAY_RANGE_COVER_H_
