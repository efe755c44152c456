// LockLedger: the groups that a transaction has asked for locks, and the ballot under which each
// has granted them (TX-EPOCH). The locks themselves are in the read set.
//
// Place:       one per read-write transaction. It only records replies.
// Concurrency: one loop.
#ifndef TXN_GATEWAY_LOCK_LEDGER_H_
#define TXN_GATEWAY_LOCK_LEDGER_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "paxos/kernel/ballot.h"
#include "runtime/base/time.h"
#include "storage/ids.h"
#include "txn/calls/shard_map.h"
#include "txn/kernel/lock.h"
#include "txn/kernel/read_set.h"

namespace txn {

// Escalation shrinks a set of locks to this fraction of its size (TX-ESCALATE).
inline constexpr size_t kEscalationFactor = 16;

class LockLedger {
 public:
  struct Group {
    // The ballot of the locks. Absent before the first reply, when locks may or may not be held.
    std::optional<paxos::Ballot> ballot = {};
    uint64_t generation = 0;  // The shard's generation at the first reply (TX-RECLAIM).
    bool escalated = false;
    // The transaction is open here without locks. It needs keep-alives, since it may come back.
    bool visited = false;
    // The last confirmed contact with the group, and whether a keep-alive is in flight (TX-ALIVE).
    runtime::MonotonicTime heard_at = {};
    bool telling = false;
    // A request was interrupted, and may still stand in the leader's queue (TX-WITHDRAW).
    bool may_wait = false;
  };

  // Returns the group's entry. Creating it records that the group is being contacted.
  Group& At(storage::GroupId group) { return groups_[group]; }
  // Returns null if the group was never contacted.
  const Group* Find(storage::GroupId group) const;
  const std::map<storage::GroupId, Group>& groups() const { return groups_; }
  std::map<storage::GroupId, Group>& groups() { return groups_; }

  // Returns the locks to request for `missing`. If the group's locks would exceed `bytes_max`,
  // these are fewer and wider, and also cover the locks already held (TX-ESCALATE).
  std::vector<Lock> Escalate(const ReadSet& reads, const ShardMap& map, storage::GroupId group,
                             std::vector<Lock> missing, size_t bytes_max);

 private:
  std::map<storage::GroupId, Group> groups_;
};

}  // namespace txn

#endif  // TXN_GATEWAY_LOCK_LEDGER_H_
