// RangeSet: a set of keys, stored as ranges that neither overlap nor touch.
#ifndef TXN_KERNEL_RANGE_SET_H_
#define TXN_KERNEL_RANGE_SET_H_

#include <bitset>
#include <cstddef>
#include <functional>
#include <map>
#include <utility>

#include "runtime/base/recycled.h"
#include "txn/kernel/lock.h"

namespace txn {

// The approximate memory that a lock on the range takes.
inline size_t LockBytes(const KeyRange& range) {
  return 64 + range.start.size() + range.end.size();
}

// A map that lives for one transaction. Its nodes are recycled.
template <typename K, typename V>
using RecycledMap =
    std::map<K, V, std::less<K>, runtime::RecyclingAllocator<std::pair<const K, V>>>;

class RangeSet {
 public:
  void Add(const KeyRange& range);
  // Removes the ranges that lie wholly in `range`.
  void RemoveWithin(const KeyRange& range);
  bool Contains(const KeyRange& range) const;
  bool Overlaps(const KeyRange& range) const;
  bool empty() const { return ends_.empty(); }
  size_t size() const { return ends_.size(); }
  size_t bytes() const { return bytes_; }
  const RecycledMap<Key, Key>& ends() const { return ends_; }

 private:
  size_t BitOf(const Key& key) const;

  // A filter that answers most searches for a single key. Each key in the set has its bit.
  std::bitset<256> filter_;
  RecycledMap<Key, Key> ends_;  // Maps each range's start to its end.
  size_t bytes_ = 0;            // Invariant: the sum of LockBytes().
};

}  // namespace txn

#endif  // TXN_KERNEL_RANGE_SET_H_
