// The lock table's records of transactions and waiting requests, and the segments that point to
// them. Internal to lock_table.h.
#ifndef TXN_KERNEL_LOCK_RECORDS_H_
#define TXN_KERNEL_LOCK_RECORDS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "runtime/base/time.h"
#include "txn/kernel/lock.h"
#include "txn/kernel/lock_conflict.h"
#include "txn/kernel/transaction_id.h"

namespace txn {

using runtime::Duration;
using runtime::MonotonicTime;

struct HeldLock {
  Lock lock;
  MonotonicTime since;
};

// A transaction that holds locks, waits for some, or was wounded.
struct LockOwner {
  TransactionId id;
  Age age;
  bool prepared = false;
  // The locks as requested, which may overlap. Invariant: the owner's strength in each segment
  // combines those of the locks that cover the segment.
  std::vector<HeldLock> held = {};
  std::vector<RequestId> waiting = {};
  // Set if the transaction was wounded. It then has no locks and no waiting requests.
  std::unique_ptr<LockConflict> wound = nullptr;
  uint64_t wound_number = 0;  // The wound's sequence number in this table.
  size_t passed = 0;          // How many requests LetPass() has put ahead of its own.
  size_t absorb_at = 1024;    // The size of `held` from which covered locks are dropped again.
};

struct LockWaiter {
  RequestId id;
  LockOwner* owner = nullptr;
  std::vector<Lock> wants;
  MonotonicTime since;
  bool passes = false;  // See LockTable::LetPass().
};

// The holders and waiters of some keys. Both lists are sorted oldest first and have no duplicates,
// so equal segments compare equal.
struct LockSegment {
  struct Holder {
    LockOwner* owner;
    LockStrength strength;

    friend bool operator==(const Holder&, const Holder&) = default;
  };
  struct Waiter {
    LockWaiter* waiter;
    LockStrength strength;

    friend bool operator==(const Waiter&, const Waiter&) = default;
  };

  size_t entries() const { return holders.size() + waiters.size(); }
  // Returns the strength with which `owner` holds these keys, if it does.
  std::optional<LockStrength> StrengthOf(const LockOwner& owner) const;
  friend bool operator==(const LockSegment&, const LockSegment&) = default;

  absl::InlinedVector<Holder, 2> holders;
  absl::InlinedVector<Waiter, 1> waiters;
};

// Whether `a` has priority over `b`. Two attempts of one transaction meet if the earlier one's
// locks are not yet released. The later attempt is the live one, so it has priority.
inline bool IsOlder(const LockOwner& a, const LockOwner& b) {
  return a.age != b.age ? a.age < b.age : a.id > b.id;
}

// The order of the queue.
inline bool GoesBefore(const LockWaiter& a, const LockWaiter& b) {
  return a.owner != b.owner ? IsOlder(*a.owner, *b.owner) : a.id < b.id;
}

}  // namespace txn

#endif  // TXN_KERNEL_LOCK_RECORDS_H_
