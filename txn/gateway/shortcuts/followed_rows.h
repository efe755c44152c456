// FollowedRows: the rows that a block has read from proposed commits, each with the columns that
// are *in doubt*: they may hold other values unless those commits succeed (TX-FOLLOW-BLOCK).
//
// Guarantee:   a read for which Shows() is false gives the same answer whatever their outcome.
// Place:       one per read-write transaction. It is cleared once those commits have succeeded.
// Concurrency: one loop. No method suspends.
#ifndef TXN_GATEWAY_SHORTCUTS_FOLLOWED_ROWS_H_
#define TXN_GATEWAY_SHORTCUTS_FOLLOWED_ROWS_H_

#include <algorithm>
#include <cstddef>
#include <map>
#include <vector>

#include "runtime/base/threshold.h"
#include "txn/gateway/transaction.h"
#include "txn/kernel/lock.h"

namespace txn {

class FollowedRows {
 public:
  bool empty() const { return doubtful_.empty(); }
  // Each request names all the keys, so they must be few.
  bool HasRoomFor(size_t keys) const { return doubtful_.size() + keys <= kRowsMax; }
  std::vector<Key> Keys() const {
    std::vector<Key> keys;
    keys.reserve(doubtful_.size());
    for (const auto& [key, columns] : doubtful_) keys.push_back(key);
    return keys;
  }

  void Add(const Key& key, ColumnMask doubtful) { doubtful_[key] |= doubtful; }
  // What the transaction writes into such a row may follow from the columns in doubt.
  void NoteWrite(const Key& key, ColumnMask columns) {
    if (const auto found = doubtful_.find(key); found != doubtful_.end()) found->second |= columns;
  }
  void Clear() { doubtful_.clear(); }

  // Whether the caller of this read may show a column in doubt.
  bool Shows(const ReadQuery& query) const {
    const ColumnMask shown = ShownBy(query);
    const auto is_shown = [&](const Key& key) {
      const auto found = doubtful_.find(key);
      return found != doubtful_.end() && (found->second & shown) != 0;
    };
    // A scan reads the store, which lacks all columns of a proposed row.
    const auto is_scanned = [this](const ScanQuery& scan) {
      const auto first = doubtful_.lower_bound(scan.range.start);
      return first != doubtful_.end() && scan.range.Contains(first->first);
    };
    return std::ranges::any_of(query.keys, is_shown) ||
           std::ranges::any_of(query.scans, is_scanned);
  }

 private:
  static constexpr runtime::Threshold kRowsMax{32, 1};

  static ColumnMask ShownBy(const ReadQuery& query) {
    if (query.changed_since) return kAllColumns;
    if (query.lock == LockMode::kExistence) return kRowPresence;
    if (query.lock == LockMode::kShared) return query.columns | kRowPresence;
    return query.lock == LockMode::kExclusive ? query.shown | kRowPresence : kAllColumns;
  }

  std::map<Key, ColumnMask> doubtful_;
};

}  // namespace txn

#endif  // TXN_GATEWAY_SHORTCUTS_FOLLOWED_ROWS_H_
