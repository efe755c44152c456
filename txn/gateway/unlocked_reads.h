// UnlockedReads: the keys that a transaction has read at a near replica instead of locking them at
// a far leader. The commit locks them and checks that they are unchanged (TX-READ-AHEAD).
//
// Place:       one per read-write transaction. It is off until Allow().
// Conflicts:   a failed check costs a round trip. So the gateway remembers such keys for a while,
//              and transactions lock them at once.
// Concurrency: one loop, and one call at a time.
#ifndef TXN_GATEWAY_UNLOCKED_READS_H_
#define TXN_GATEWAY_UNLOCKED_READS_H_

#include <array>
#include <cstddef>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/task.h"
#include "runtime/time.h"
#include "txn/gateway/write_buffer.h"
#include "txn/kernel/lock.h"
#include "txn/kernel/rows.h"

namespace txn {

class GatewayCore;

// The keys on which a gateway's checks have recently failed. Several keys share a slot.
class ContendedKeys {
 public:
  void Add(const Key& key, runtime::MonotonicTime now);
  bool Contains(const Key& key, runtime::MonotonicTime now) const;

 private:
  static constexpr size_t kSlots = 1024;
  static size_t SlotOf(const Key& key);

  std::array<runtime::MonotonicTime, kSlots> until_ = {};
};

class UnlockedReads {
 public:
  // `core` must outlive this object.
  explicit UnlockedReads(GatewayCore* core) : core_(*core) {}

  void Allow();
  void Forbid() { allowed_ = false; }
  bool allowed() const { return allowed_; }
  // Whether to read these keys without locks. After the first false, it stays false.
  bool Wants(const std::vector<Key>& keys);
  // Reads the keys with `writes` laid over them, and records the locks that they need.
  runtime::Task<absl::StatusOr<Values>> Read(std::vector<Key> keys, LockMode mode,
                                             const WriteBuffer* writes);

  bool empty() const { return locks_.empty(); }
  const std::vector<Lock>& locks() const { return locks_; }
  // The lowest and the highest timestamp of the reads.
  runtime::Timestamp since() const { return since_; }
  runtime::Timestamp through() const { return through_; }

  // Records that the keys are now locked and were unchanged.
  void Confirmed() { locks_.clear(); }
  // Records that the transaction has aborted, probably because a key had changed.
  void Failed();

 private:
  runtime::Task<absl::Status> ReadInShard(const std::vector<Key>* keys,
                                          std::vector<size_t> positions, const WriteBuffer* writes,
                                          Values* values);

  GatewayCore& core_;
  bool allowed_ = false;
  std::vector<Lock> locks_;
  runtime::Timestamp since_ = runtime::Timestamp::Max();
  runtime::Timestamp through_ = runtime::Timestamp::Min();
};

}  // namespace txn

#endif  // TXN_GATEWAY_UNLOCKED_READS_H_
