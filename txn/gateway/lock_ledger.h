// LockLedger: the gateway's record of a transaction's locks in each group, and of their ballots
// (TX-EPOCH). It avoids requesting a held lock again.
//
// Place:       one per read-write transaction. It only records replies; the shards' lock tables are
//              authoritative.
// Concurrency: one loop.
#ifndef TXN_GATEWAY_LOCK_LEDGER_H_
#define TXN_GATEWAY_LOCK_LEDGER_H_

#include <map>
#include <optional>
#include <vector>

#include "paxos/kernel/ballot.h"
#include "runtime/time.h"
#include "storage/ids.h"
#include "txn/gateway/range_cover.h"
#include "txn/kernel/lock.h"

namespace txn {

// Escalation shrinks a set of locks to this fraction of its size (TX-ESCALATE).
inline constexpr size_t kEscalationFactor = 16;

// A set of keys, stored as ranges that neither overlap nor touch.
class RangeSet {
 public:
  void Add(const KeyRange& range);
  bool Contains(const KeyRange& range) const;
  bool Overlaps(const KeyRange& range) const;
  bool empty() const { return ends_.empty(); }
  size_t size() const { return ends_.size(); }
  size_t bytes() const { return bytes_; }
  const std::map<Key, Key>& ends() const { return ends_; }

 private:
  std::map<Key, Key> ends_;  // Maps each range's start to its end.
  size_t bytes_ = 0;         // Invariant: the sum of LockBytes().
};

class LockLedger {
 public:
  struct Group {
    // The ballot of the locks. Absent before the first reply, when locks may or may not be held.
    std::optional<paxos::Ballot> ballot = {};
    // The shard's generation at the first reply, and the latest AccessReply::held_at (TX-RECLAIM).
    uint64_t generation = 0;
    runtime::Timestamp held_at = runtime::Timestamp::Min();
    // No conflicting write gets a timestamp at or below this, until the release (TX-PROMISE).
    runtime::Timestamp promised = runtime::Timestamp::Min();
    std::map<LockMode, RangeSet> held = {};
    bool escalated = false;
    // The transaction is open here without locks. It needs keep-alives, since it may come back.
    bool visited = false;
    // The last confirmed contact with the group, and whether a keep-alive is in flight (TX-ALIVE).
    runtime::MonotonicTime heard_at = {};
    bool telling = false;
    // A request was interrupted, and may still stand in the leader's queue (TX-WITHDRAW).
    bool may_wait = false;

    bool LastsThrough(runtime::Timestamp timestamp) const {
      return !ballot || timestamp <= held_at || timestamp <= promised;
    }
  };

  // Returns the group's entry. Creating it records that the group is being contacted.
  Group& At(storage::GroupId group) { return groups_[group]; }
  // Returns null if the group was never contacted.
  const Group* Find(storage::GroupId group) const;
  const std::map<storage::GroupId, Group>& groups() const { return groups_; }
  std::map<storage::GroupId, Group>& groups() { return groups_; }

  // Returns the locks of `wants` that are not yet held in their mode or a stronger one.
  std::vector<Lock> Missing(storage::GroupId group, std::vector<Lock> wants) const;
  void Granted(storage::GroupId group, const std::vector<Lock>& locks, paxos::Ballot ballot,
               runtime::MonotonicTime now);

  // Returns the locks to request for `missing`. If the group's locks would exceed `bytes_max`,
  // these are fewer and wider, and also cover the locks already held (TX-ESCALATE).
  std::vector<Lock> Escalate(storage::GroupId group, std::vector<Lock> missing, size_t bytes_max);
  std::vector<Lock> LocksIn(storage::GroupId group) const;
  // Whether the group has confirmed any lock.
  bool Holds(storage::GroupId group) const;
  // Whether it is known that no write at or below `timestamp` conflicts with any of the locks.
  bool LastsThrough(runtime::Timestamp timestamp) const;
  // Returns another group that earlier granted a lock on any of these keys. The keys have then
  // moved between shards, so that lock must be reclaimed (TX-RECLAIM).
  std::optional<storage::GroupId> FindEarlierOwner(storage::GroupId group,
                                                   const std::vector<Lock>& locks) const;

 private:
  std::map<storage::GroupId, Group> groups_;
};

}  // namespace txn

#endif  // TXN_GATEWAY_LOCK_LEDGER_H_
