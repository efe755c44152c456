// KeyTimes: a map from keys to timestamps that can find the earliest timestamp in a key range.
//
// Cost:        an update is logarithmic. A query runs two scans in lockstep until either has the
//              answer: over the range in key order, and over all keys in timestamp order. The first
//              is fast for narrow ranges, the second for wide ones. The worst case is two steps per
//              key in the range.
// Concurrency: one loop.
#ifndef TXN_KERNEL_KEY_TIMES_H_
#define TXN_KERNEL_KEY_TIMES_H_

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/string_view.h"
#include "runtime/base/time.h"
#include "storage/key_range.h"

namespace txn {

using runtime::Timestamp;
using storage::Key;
using storage::KeyRange;

class KeyTimes {
 public:
  KeyTimes() = default;
  KeyTimes(const KeyTimes&) = delete;
  KeyTimes& operator=(const KeyTimes&) = delete;

  // Sets the timestamp of a key.
  void Set(const Key& key, Timestamp time);
  // Returns whether the key was present.
  bool Erase(absl::string_view key);
  void Clear();

  std::optional<Timestamp> Find(absl::string_view key) const;
  // Returns nullopt if the map has no key in the range.
  std::optional<Timestamp> EarliestIn(const KeyRange& range) const;

 private:
  std::map<Key, Timestamp, std::less<>> times_;
  // The entries of times_ in timestamp order. The views point to the keys of times_.
  std::set<std::pair<Timestamp, absl::string_view>> by_time_;
};

}  // namespace txn

#endif  // TXN_KERNEL_KEY_TIMES_H_
