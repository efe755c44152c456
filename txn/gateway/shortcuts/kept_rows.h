// KeptRows: the stored rows that a transaction has read under locks at leaders on other nodes.
// A locked row cannot change, so it need not be fetched again (TX-LOCK-LATER).
//
// Limits:      it keeps the first few small rows, and ignores the others.
// Place:       one per read-write transaction.
// Concurrency: one loop. No method suspends.
#ifndef TXN_GATEWAY_SHORTCUTS_KEPT_ROWS_H_
#define TXN_GATEWAY_SHORTCUTS_KEPT_ROWS_H_

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "runtime/base/threshold.h"
#include "storage/ids.h"
#include "txn/kernel/lock.h"
#include "txn/kernel/rows.h"

namespace txn {

class KeptRows {
 public:
  struct Row {
    std::optional<std::string> value;
    storage::GroupId group;
    LockMode held;  // At least kShared.
  };

  void Add(const Key& key, const std::optional<std::string>& value, storage::GroupId group,
           LockMode held) {
    if (const auto known = rows_.find(key); known != rows_.end()) {
      known->second.held = std::max(known->second.held, held);
      return;
    }
    const size_t bytes = sizeof(Row) + key.size() + (value ? value->size() : 0);
    if (bytes_ + bytes > kBytesMax) return;
    bytes_ += bytes;
    rows_.emplace(key, Row{value, group, held});
  }
  // Returns null for a row that is not kept.
  const Row* Find(const Key& key) const {
    const auto known = rows_.find(key);
    return known != rows_.end() ? &known->second : nullptr;
  }

  // Records that a kept row needs a stronger lock. The commit takes it if nothing else has.
  void Postpone(const Key& key, LockMode mode) { postponed_[rows_.at(key).group][key] = mode; }
  // Hands out the postponed locks of a group, once.
  std::vector<Lock> TakePostponed(storage::GroupId group) {
    std::vector<Lock> locks;
    if (const auto taken = postponed_.extract(group)) {
      for (const auto& [key, mode] : taken.mapped()) locks.push_back({PointRange(key), mode});
    }
    return locks;
  }

 private:
  static constexpr runtime::Threshold kBytesMax{64 << 10, 200};

  std::map<Key, Row> rows_;
  size_t bytes_ = 0;
  std::map<storage::GroupId, std::map<Key, LockMode>> postponed_;
};

}  // namespace txn

#endif  // TXN_GATEWAY_SHORTCUTS_KEPT_ROWS_H_
