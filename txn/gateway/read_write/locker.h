// Locker: asks the leaders for a transaction's locks, and records them in its read set (TX-LOCKS).
//
// Ballots:     each request repeats the ballot of the earlier locks in its group. So a leader
//              notices if they were lost (TX-EPOCH).
// Confirming:  a lock is known to hold only through some timestamp. Before the transaction relies
//              on a later one, the leader confirms the lock (TX-TRUE-READS).
// Owner:       a ReadWrite, on its loop. Errors are refusals.
#ifndef TXN_GATEWAY_READ_WRITE_LOCKER_H_
#define TXN_GATEWAY_READ_WRITE_LOCKER_H_

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "txn/gateway/read_write/attempt_state.h"
#include "txn/gateway/read_write/lock_keeper.h"
#include "txn/gateway/read_write/wait_policy.h"
#include "txn/leader/locked_read.h"

namespace txn {

// Extending a read to this timestamp makes it hold while the transaction keeps its locks.
inline constexpr runtime::Timestamp kForGood = runtime::Timestamp::Max();

class Locker {
 public:
  // A search for a locked key with a version above `since`.
  struct Watch {
    runtime::Timestamp since;
    const std::vector<Lock>* only = nullptr;  // If set, the other locks are not searched.
    std::optional<Key> changed = {};
  };
  using DoDuty = std::function<runtime::Task<absl::Status>(Duty, MonotonicTime deadline)>;

  Locker(AttemptState* state, std::function<std::string()> patient_owner)
      : state_(*state), waits_(state, std::move(patient_owner)) {}

  WaitPolicy& waits() { return waits_; }
  const WaitPolicy& waits() const { return waits_; }
  LockKeeper& keeper() { return keeper_; }

  // --- One request ---

  // Takes the locks that the transaction lacks, and reads the rows.
  runtime::Task<absl::StatusOr<LockedRows>> Access(LockedRead read, MonotonicTime deadline);
  // Its steps: Sign(), and then TryAccess() or, if that returns false, AwaitAccess().
  absl::Status Sign(LockedRead* read);
  bool TryAccess(LockedRead* read, LockedRows* reply);
  runtime::Task<absl::StatusOr<LockedRows>> AwaitAccess(LockedRead* read, MonotonicTime deadline);

  // --- Locks without rows; the optional `watch` must outlive the task ---

  runtime::Task<absl::Status> LockAll(std::vector<Lock> locks, MonotonicTime deadline,
                                      Watch* watch = nullptr);
  runtime::Task<absl::Status> LockIn(storage::GroupId group, std::vector<Lock> locks,
                                     MonotonicTime deadline, Watch* watch = nullptr);

  // --- Extending the read set (TX-READ-SET) ---

  // Makes the reads on `ground` hold through `t`.
  runtime::Task<absl::Status> Extend(Ground ground, runtime::Timestamp t, DoDuty do_duty,
                                     MonotonicTime deadline);
  runtime::Task<absl::Status> ConfirmThrough(runtime::Timestamp t, MonotonicTime deadline);
  // Whether the locks are known to hold through the newest version that was read.
  bool HoldsThroughNewest() const {
    return state_.reads.HoldsThrough(Ground::kLock) >= state_.reads.newest();
  }
  runtime::Task<absl::Status> ConfirmThroughNewest();
  // Checks that every lock is still held.
  runtime::Task<absl::Status> ConfirmAll();

 private:
  void RecordGrant(LockedRead* read, const LockedRows& reply);
  runtime::Task<absl::Status> Confirm(Duty duty, MonotonicTime deadline);

  AttemptState& state_;
  WaitPolicy waits_;
  LockKeeper keeper_{&state_, &waits_};
};

}  // namespace txn

#endif  // TXN_GATEWAY_READ_WRITE_LOCKER_H_
