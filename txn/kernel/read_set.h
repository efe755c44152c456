// ReadSet: what a read-write transaction has read, and for how long each read is known to be true
// (TX-READ-SET).
//
// A read was true `at` one timestamp, and *holds* `through` a later one: no write that conflicts
// with it lies between them. Its ground says why, and how to extend it. Duties() answers the one
// question: what must be done so that the reads hold through t?
//
// Guarantee:   if no ground has a duty for a t of at least newest(), every read is true at t.
// Place:       one per transaction. It only records replies; its owner carries out the duties.
// Concurrency: one loop. No method waits.
#ifndef TXN_KERNEL_READ_SET_H_
#define TXN_KERNEL_READ_SET_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "runtime/base/time.h"
#include "storage/ids.h"
#include "txn/kernel/lock.h"
#include "txn/kernel/range_set.h"
#include "txn/kernel/transaction_id.h"

namespace txn {

// Why a read holds, and the duty that extends it.
enum class Ground : uint8_t {
  // A leader has granted a lock. Have it confirm the lock (TX-TRUE-READS).
  kLock,
  // A replica's safe time lay ahead. Have a replica look for a newer version, and take its present
  // safe time (TX-PROMISED-READS).
  kSafeTime,
  // The rows are those of a commit that may yet fail. Wait for its outcome (TX-FOLLOW).
  kProposedCommit,
  // The rows were true in the past. Lock them, and look for a newer version (TX-READ-AHEAD).
  kNone,
  // A replica's safe time was recent. For a timestamp, do as for kSafeTime. To make the read hold
  // for good, do as for kNone (TX-DEFER).
  kDeferred,
};

// One step that extends some reads. If it finds a newer version, or the writer aborts, the reads
// cannot be extended.
struct Duty {
  Ground ground = Ground::kLock;
  runtime::Timestamp until = {};  // The timestamp that was asked for.
  storage::GroupId group = {};    // The group of the locks, or of the writer.
  TransactionId writer = {};      // The proposed commit.
  // For reads without locks: the locks that would protect them, a timestamp above which a version
  // contradicts them, and one through which they all hold so far.
  std::vector<Lock> locks = {};
  runtime::Timestamp since = {};
  runtime::Timestamp through = {};
};

class ReadSet {
 public:
  // The locks in one group. If they are lost, writes to their keys go above `through`.
  struct Locked {
    RecycledMap<LockStrength, RangeSet> ranges = {};
    runtime::Timestamp at = runtime::Timestamp::Min();
    runtime::Timestamp through = runtime::Timestamp::Min();
  };

  // --- Recording ---

  // A leader has granted `locks`. With its earlier ones, they were held `at`, and have a guard.
  void AddLocked(storage::GroupId group, const std::vector<Lock>& locks, runtime::Timestamp at,
                 runtime::Timestamp guard = runtime::Timestamp::Min());
  // A replica has served the lock's range `at`, without the lock or a proposed commit.
  void AddUnlocked(Ground ground, Lock lock, runtime::Timestamp at);
  // A locking read in `group` has returned rows of a proposed commit.
  void AddProposed(const TransactionId& writer, storage::GroupId group);
  // A read has returned the rows as of `timestamp`, or a version with that timestamp.
  void Saw(runtime::Timestamp timestamp);

  // --- Extending ---

  // Returns what must be done so that the reads on `ground` hold through `t`.
  std::vector<Duty> Duties(Ground ground, runtime::Timestamp t) const;
  // Records that a duty has succeeded. Locks and safe times now hold through `through`. On the
  // other grounds the reads now rest on their locks alone, which the caller has added.
  void Done(const Duty& duty, runtime::Timestamp through = runtime::Timestamp::Min());
  // Records that the reads on `ground`, which is not kLock, no longer need it.
  void Settle(Ground ground);
  // Records that a commit request has checked the reads that were speculative.
  void NoteCommit();
  // Records that the group's leader has ended its guard (TX-PROMISE).
  void EndGuard(storage::GroupId group);
  // Replaces the locks by those of `reclaimed`, which were checked from their `at` (TX-RECLAIM).
  void ReplaceLocks(ReadSet reclaimed);

  // --- The snapshot: a ground for all reads together, which needs no lock (TX-GIVE-WAY) ---

  // All reads are true at `t`. The snapshot moves there, unless it is later already.
  void FixSnapshot(runtime::Timestamp t) { snapshot_ = std::max(t, snapshot_.value_or(t)); }
  // Nothing can extend a snapshot, so a transaction that writes must rely on its other grounds.
  void DropSnapshot() { snapshot_.reset(); }
  const std::optional<runtime::Timestamp>& snapshot() const { return snapshot_; }

  // --- Looking ---

  // An upper bound on the versions that were read. A read without a ground counts once settled.
  runtime::Timestamp newest() const { return newest_; }
  // The timestamp through which all reads on `ground` hold. Max() if there are none.
  runtime::Timestamp HoldsThrough(Ground ground) const;
  // The same for the reads on all grounds.
  runtime::Timestamp HoldsThrough() const;
  bool has_unlocked() const { return !unlocked_.empty(); }
  // Whether all reads have locks, and these are known to hold through newest().
  bool IsLockedThroughNewest() const {
    return !has_unlocked() && HoldsThrough(Ground::kLock) >= newest_;
  }
  // The number of groups with locks, of ranges without, or of proposed commits.
  size_t Count(Ground ground) const;
  // Whether a read may never have been true together with the others.
  bool IsSpeculative() const { return !proposed_.empty() || Count(Ground::kNone) > 0; }
  // A timestamp at or above every write that came before the locks.
  runtime::Timestamp LockedAt() const;

  const RecycledMap<storage::GroupId, Locked>& locked() const { return locked_; }
  std::vector<Lock> LocksIn(storage::GroupId group) const;
  // Returns the locks of `wants` that the held locks do not cover.
  std::vector<Lock> Missing(storage::GroupId group, std::vector<Lock> wants) const;
  // Returns another group that earlier granted a lock on any of these keys. The keys have then
  // moved between shards, so that lock must be reclaimed (TX-RECLAIM).
  std::optional<storage::GroupId> FindEarlierOwner(storage::GroupId group,
                                                   const std::vector<Lock>& locks) const;

 private:
  struct Unlocked {
    Ground ground;
    Lock lock;
    runtime::Timestamp at;
    runtime::Timestamp through;
  };

  RecycledMap<storage::GroupId, Locked> locked_;  // Invariant: each has a lock.
  std::vector<Unlocked> unlocked_;
  std::map<TransactionId, storage::GroupId> proposed_;
  runtime::Timestamp newest_ = runtime::Timestamp::Min();
  std::optional<runtime::Timestamp> snapshot_;
};

}  // namespace txn

#endif  // TXN_KERNEL_READ_SET_H_
