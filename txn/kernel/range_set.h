// RangeSet: a set of keys, stored as ranges that neither overlap nor touch.
#ifndef TXN_KERNEL_RANGE_SET_H_
#define TXN_KERNEL_RANGE_SET_H_

#include <cstddef>
#include <map>

#include "txn/kernel/lock.h"

namespace txn {

// The approximate memory that a lock on the range takes.
inline size_t LockBytes(const KeyRange& range) {
  return 64 + range.start.size() + range.end.size();
}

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
  const std::map<Key, Key>& ends() const { return ends_; }

 private:
  std::map<Key, Key> ends_;  // Maps each range's start to its end.
  size_t bytes_ = 0;         // Invariant: the sum of LockBytes().
};

}  // namespace txn

#endif  // TXN_KERNEL_RANGE_SET_H_
