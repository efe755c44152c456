// ProposedCommits: the commits whose last entry has a slot in this leader's log, and is not applied
// yet. Their locks go as soon as another transaction can use them (TX-EARLY-RELEASE, TX-FOLLOW).
//
// Two kinds:   a *certain* commit is prepared here, and its outcome is known. A commit in one group
//              is uncertain: its entry may be lost, or abort when it is applied.
// Unlocked:    the store lacks the writes of an unlocked commit. The next holder of its locks must
//              wait until it is applied, or read its writes here. A lock that would not have
//              conflicted with a write ignores it (TX-COLUMNS).
// Place:       part of Participant. It is empty whenever the ballot changes.
// Concurrency: one loop.
// Paper:       Graefe et al.: Controlled Lock Violation (SIGMOD 2013).
#ifndef TXN_LEADER_PROPOSED_COMMITS_H_
#define TXN_LEADER_PROPOSED_COMMITS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "paxos/signal.h"
#include "runtime/base/time.h"
#include "storage/store/view.h"
#include "txn/kernel/lock.h"
#include "txn/kernel/prepared_table.h"
#include "txn/leader/leader_locks.h"

namespace txn {

struct ProposedCommit {
  TransactionId id;
  Timestamp timestamp;
  bool certain = false;
  std::shared_ptr<const std::vector<Write>> writes;
  // It may have built on a commit that has failed, so any column of its rows may be wrong.
  bool suspect = false;
  bool forwarded = false;  // It has read the clock of another node than its id names (TX-FORWARD).
};

// Which unlocked commits a request can take into account without waiting for the store.
enum class Sees : uint8_t { kApplied, kCertain, kProposed };

class ProposedCommits {
 public:
  // What the unlocked commits have written under one transaction's locks.
  struct Beneath {
    Timestamp to_pass = Timestamp::Min();  // The holder may read them once this has passed.
    Timestamp latest = Timestamp::Min();   // The latest of all.
    // The uncertain ones that were the last to write some key, ascending.
    std::vector<TransactionId> uncertain = {};
    ColumnMask doubtful = 0;  // The columns that any uncertain one may have changed.

    bool IsSeenBy(Sees sees, ColumnMask shown) const {
      if (sees == Sees::kApplied) return latest == Timestamp::Min();
      return sees == Sees::kProposed ? (doubtful & shown) == 0 : uncertain.empty();
    }
  };
  using Cells = std::vector<std::pair<size_t, std::optional<storage::Cell>>>;

  // `locks` must outlive this object.
  explicit ProposedCommits(LeaderLocks* locks) : locks_(*locks) {}

  // Adds a commit that still has its locks. A repeated one is ignored.
  void Add(ProposedCommit commit);
  // Frees the locks of a commit that was added.
  void Unlock(const TransactionId& id);
  // Frees the locks of the commits that hold up a request for `wanted`, if it can see them.
  void UnlockFor(const std::vector<Lock>& wanted, Sees sees);
  // The commit was applied, or has failed. Does nothing for any other transaction.
  void Remove(const TransactionId& id, bool committed);
  void Clear();
  // Raised whenever an unlocked commit is removed.
  paxos::Signal& removed() { return removed_; }

  bool Has(const TransactionId& id) const { return commits_.contains(id); }
  bool IsUnlocked(const TransactionId& id) const;
  // Returns the highest timestamp of the commits whose locks are free, or Min() if there is none.
  runtime::Timestamp NewestUnlocked() const;

  // --- These consider only the unlocked commits ---

  bool empty() const { return written_.empty(); }
  bool WritesIn(const KeyRange& range) const;
  // Whether one has held a conflicting lock on keys that it does not write (TX-DRAW).
  bool HasOnlyLocked(const Lock& lock) const;
  Beneath Under(const TransactionId& holder, const Following& following) const;
  // Returns the newest row or deletion of those of `keys` that have one under the holder's locks,
  // with the key's position.
  Cells Find(const TransactionId& holder, const std::vector<Key>& keys) const;
  // Returns the certain commits that write any of these keys, ascending. They are still prepared,
  // so an entry that writes the keys must follow them.
  std::vector<TransactionId> PreparedIn(const std::vector<Write>& writes,
                                        const std::vector<KeyRange>& ranges) const;

 private:
  struct Entry {
    ProposedCommit commit;
    bool unlocked = false;
    // Once it is unlocked: locks that cover its own, apart from its written keys.
    std::vector<Lock> only_locked = {};
  };
  // Both pointers are valid until the commit is removed.
  struct Written {
    const ProposedCommit* by;
    const Write* write;
  };

  // Calls `visit` with the writes of each key in the range.
  template <typename Visit>
  void ForEachKey(const KeyRange& range, Visit visit) const;

  LeaderLocks& locks_;
  std::map<TransactionId, Entry> commits_;
  // The writes of the unlocked commits, in the order of the log. Only a key's first writer can be
  // certain, because a transaction is prepared only once the earlier entries are applied.
  std::map<Key, std::vector<Written>> written_;
  paxos::Signal removed_;
};

}  // namespace txn

#endif  // TXN_LEADER_PROPOSED_COMMITS_H_
