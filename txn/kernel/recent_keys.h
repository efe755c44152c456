// RecentKeys: the keys that a shard's recent commits wrote. It lets a reader that polls for new
// versions visit only those keys (TX-CHANGES).
//
// Place:       part of ShardMachine, at every replica. It records keys only while readers ask.
// Invariant:   every applied write above `complete_after_` has an entry.
// Size:        the entries of a minute, and at most a few megabytes.
// Concurrency: one loop.
#ifndef TXN_KERNEL_RECENT_KEYS_H_
#define TXN_KERNEL_RECENT_KEYS_H_

#include <cstddef>
#include <deque>
#include <vector>

#include "runtime/time.h"
#include "txn/kernel/prepared_table.h"

namespace txn {

class RecentKeys {
 public:
  // Forgets all entries. No row of the shard is newer than `newest`.
  void Restart(Timestamp newest);
  // Records a commit by its writes, or by ranges that contain them.
  void Add(const std::vector<Write>& writes, Timestamp committed);
  void Add(std::vector<KeyRange> ranges, Timestamp committed);

  // Returns sorted, disjoint ranges that contain all keys written in (after, through]. If the
  // entries do not reach back to `after`, that is the range of all keys.
  std::vector<KeyRange> WrittenBetween(Timestamp after, Timestamp through);

 private:
  struct Entry {
    std::vector<KeyRange> ranges;
    Timestamp committed;
    Timestamp newest;  // The maximum up to this entry. Two-phase commits arrive out of order.
    size_t bytes;
  };

  std::deque<Entry> entries_;
  size_t bytes_ = 0;
  Timestamp complete_after_ = Timestamp::Min();
  Timestamp newest_ = Timestamp::Min();
  Timestamp wanted_until_ = Timestamp::Min();
};

}  // namespace txn

#endif  // TXN_KERNEL_RECENT_KEYS_H_
