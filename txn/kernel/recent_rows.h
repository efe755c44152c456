// RecentRows: a cache of recently written rows, so that the next transaction that locks them need
// not read the store.
//
// Place:       part of ShardMachine, used only at the leader. It is cleared when the leader or the
//              range changes, since it has not seen other shards' writes (SH-SPLIT, SH-MERGE).
// Invariant:   a cached row is the newest readable version of its key.
// Size:        the cache has two halves. When the newer half is full, it replaces the older one.
// Concurrency: one loop.
#ifndef TXN_KERNEL_RECENT_ROWS_H_
#define TXN_KERNEL_RECENT_ROWS_H_

#include <cstddef>
#include <optional>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "storage/store/view.h"
#include "txn/kernel/prepared_table.h"

namespace txn {

class RecentRows {
 public:
  // `bytes_max` is the approximate limit for both halves together.
  explicit RecentRows(size_t bytes_max) : half_bytes_max_(bytes_max / 2) {}

  // Records a write or deletion committed at `timestamp`.
  void Add(const Write& write, runtime::Timestamp timestamp) {
    if (bytes_ > half_bytes_max_) {
      older_ = std::exchange(newer_, {});
      bytes_ = 0;
    }
    bytes_ += kOverhead + write.key.size() + (write.value ? write.value->size() : 0);
    Row& row = newer_[write.key];
    row.reset();
    if (write.value) row = storage::Cell{timestamp, *write.value};
  }

  // Find() returns null on a cache miss, and an empty Row for a deleted key. The pointer is valid
  // until the next change.
  using Row = std::optional<storage::Cell>;
  const Row* Find(const Key& key) const {
    for (const Rows* rows : {&newer_, &older_}) {
      if (const auto found = rows->find(key); found != rows->end()) return &found->second;
    }
    return nullptr;
  }

  void Clear() {
    newer_.clear();
    older_.clear();
    bytes_ = 0;
  }

 private:
  using Rows = absl::flat_hash_map<Key, Row>;
  static constexpr size_t kOverhead = 96;

  const size_t half_bytes_max_;
  Rows newer_;
  Rows older_;
  size_t bytes_ = 0;  // The bytes added to `newer_`.
};

}  // namespace txn

#endif  // TXN_KERNEL_RECENT_ROWS_H_
