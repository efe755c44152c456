// PreparedTable: a group's prepared, undecided transactions, and the safe time that they impose on
// the keys that they write (TX-SAFE-TIME).
//
// Place:       part of the state machine at every replica. Only the state machine changes it; the
//              participant reads it.
// Invariants:  (1) No two prepared transactions write the same key: both would hold an exclusive
//              lock on it.
// Crash:       the table is rebuilt from the group's stored state.
// Concurrency: one loop.
// Paper:       Corbett et al. 2012, 4.1.3: t_TM_safe, refined by key as section 4.2.4 proposes.
#ifndef TXN_KERNEL_PREPARED_TABLE_H_
#define TXN_KERNEL_PREPARED_TABLE_H_

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "storage/ids.h"
#include "txn/kernel/key_times.h"
#include "txn/kernel/lock.h"
#include "txn/kernel/transaction_id.h"

namespace txn {

using storage::GroupId;

// One row that a transaction writes.
struct Write {
  Key key;
  std::optional<std::string> value;  // Nullopt deletes the row.
  // The columns in which the value may differ from the row that it replaces (TX-COLUMNS).
  ColumnMask columns = kAllColumns;

  friend bool operator==(const Write&, const Write&) = default;
};

// These return the lock that a write needs.
inline LockStrength StrengthFor(const Write& write) {
  if (!write.value) return {LockMode::kDelete};
  return {LockMode::kExclusive, write.columns};
}
inline Lock LockFor(const Write& write) {
  const LockStrength strength = StrengthFor(write);
  return {PointRange(write.key), strength.mode, strength.columns};
}

// A group's record of phase 1 of two-phase commit.
struct PreparedTransaction {
  TransactionId id;
  Age age;
  Timestamp timestamp;               // The prepare timestamp, a lower bound on the commit's.
  GroupId coordinator;               // The group that records the outcome.
  std::vector<Write> writes = {};    // Sorted by key, each key once.
  std::vector<KeyRange> locks = {};  // Exclusive locks other than those on the written keys.
  // An upper bound on the commit timestamp (TX-READ-GUARD).
  Timestamp valid_through = Timestamp::Max();
  // The groups to which this group must send the outcome, ascending: shards that inherited part of
  // the transaction in a split (SH-SPLIT) and, at the coordinator, all other participants.
  std::vector<GroupId> participants = {};
  // Whether this is a merge offer: all keys are locked for the coordinator's shard (SH-MERGE).
  bool offers_keys = false;
  // The number of staged parts (TX-STAGE). If there are any, all keys of `locks` count as written.
  uint64_t parts = 0;
  // Set once the transaction has committed. It stays prepared until its parts are installed.
  std::optional<Timestamp> committed = {};

  friend bool operator==(const PreparedTransaction&, const PreparedTransaction&) = default;
};

// Returns all ranges that the transaction has locked exclusively.
std::vector<KeyRange> ExclusiveRanges(const PreparedTransaction& prepared);

class PreparedTable {
 public:
  using Entry = std::shared_ptr<const PreparedTransaction>;  // Never null.

  // CHECKs that the transaction is new and writes no key of another prepared one.
  void Add(Entry prepared);
  // Removes a decided transaction. CHECKs that it is present.
  void Remove(const TransactionId& id);
  void Clear();

  // Returns the timestamp just below the smallest prepare timestamp of the writers in the range, or
  // Max() if there are none. A merge offer counts as a write to all keys.
  Timestamp SafeTime(const KeyRange& range) const;
  // Whether a committed transaction is installing rows in the range (TX-STAGE).
  bool IsInstalling(const KeyRange& range) const;
  // Returns the safe time over all keys of the group.
  Timestamp SafeTime() const;

  // Whether a prepared transaction writes this key.
  bool IsWritten(const Key& key) const { return keys_.Find(key).has_value(); }
  // Returns null if the transaction is not prepared.
  const PreparedTransaction* Find(const TransactionId& id) const;
  // Returns the prepared transactions, sorted by id.
  const std::map<TransactionId, Entry>& entries() const { return entries_; }
  size_t size() const { return entries_.size(); }
  // Whether the shard has an undecided offer to merge into its neighbour (SH-MERGE).
  bool offers_keys() const { return offered_ != Timestamp::Max(); }

 private:
  std::map<TransactionId, Entry> entries_;
  std::set<std::pair<Timestamp, TransactionId>> by_time_;
  KeyTimes keys_;  // The written keys, with their prepare timestamps.
  std::vector<const PreparedTransaction*> staged_;  // The entries with staged parts.
  // The timestamp of the pending merge offer, or Max() if there is none.
  Timestamp offered_ = Timestamp::Max();
};

}  // namespace txn

#endif  // TXN_KERNEL_PREPARED_TABLE_H_
