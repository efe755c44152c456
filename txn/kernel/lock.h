// Lock: a key range, a lock mode and its columns. A lock also covers the keys of its range that do
// not exist, which prevents phantoms (TX-LOCKS).
#ifndef TXN_KERNEL_LOCK_H_
#define TXN_KERNEL_LOCK_H_

#include <algorithm>
#include <cstdint>
#include <utility>

#include "runtime/base/strong_id.h"
#include "storage/key_range.h"
#include "txn/kernel/lock_mode.h"

namespace txn {

using storage::Key;
using storage::KeyRange;

// Identifies a request for a batch of locks. The caller chooses it, and it must be unique among the
// waiting requests of one lock table.
using RequestId = runtime::StrongId<struct RequestIdTag, uint64_t>;

struct Lock {
  KeyRange range;
  LockMode mode = LockMode::kShared;
  ColumnMask columns = kAllColumns;  // See LockStrength.

  LockStrength strength() const { return {mode, columns}; }
  friend bool operator==(const Lock&, const Lock&) = default;
};

// Returns the range that contains only `key`.
inline KeyRange PointRange(Key key) {
  Key after = storage::KeyAfter(key);
  return {std::move(key), std::move(after)};
}
inline bool IsPoint(const KeyRange& range) {
  return range.end.size() == range.start.size() + 1 && range.end.back() == '\0' &&
         range.end.compare(0, range.start.size(), range.start) == 0;
}

// Returns the keys common to both ranges, which may be an empty range.
inline KeyRange Intersection(const KeyRange& a, const KeyRange& b) {
  const Key& end = a.end.empty() || (!b.end.empty() && b.end < a.end) ? b.end : a.end;
  return {std::max(a.start, b.start), end};
}
inline bool Overlap(const KeyRange& a, const KeyRange& b) {
  const KeyRange both = Intersection(a, b);
  return !both.empty();
}

}  // namespace txn

#endif  // TXN_KERNEL_LOCK_H_
