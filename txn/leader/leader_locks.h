// LeaderLocks: wraps a leader's LockTable so that coroutines can await locks (TX-LOCKS, TX-EPOCH).
//
//   CO_ASSIGN_OR_RETURN(Duration waited, co_await locks.Acquire(ballot, id, age, {lock}, 2s));
//
// Place:       one per replica, used by its participant. The table exists only between Begin() and
//              End(), while the replica leads under one ballot.
// Waiting:     a wait ends on a grant, a wound, a timeout, the end of the transaction or ballot, or
//              the cancellation of its task.
// Concurrency: one loop.
#ifndef TXN_LEADER_LEADER_LOCKS_H_
#define TXN_LEADER_LEADER_LOCKS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "paxos/kernel/ballot.h"
#include "runtime/check.h"
#include "runtime/task.h"
#include "runtime/time.h"
#include "storage/ids.h"
#include "txn/kernel/lock_table.h"
#include "txn/kernel/prepared_table.h"

namespace txn {

class LeaderLocks {
 public:
  LeaderLocks(storage::GroupId group, LockTableOptions options, KeyPrinter print_keys);

  // --- The ballot ---

  // Creates the table and restores the locks of prepared transactions (TX-EPOCH).
  void Begin(paxos::Ballot ballot, const std::map<TransactionId, PreparedTable::Entry>& prepared);
  void End();
  // The ballot of the current table, or nullopt if this replica does not lead.
  const std::optional<paxos::Ballot>& ballot() const { return ballot_; }

  // Acquires locks only if `ballot` is still current (TX-EPOCH), and returns the time waited.
  // Describes the blocker in the optional `waits_for`, which must outlive the task. Refusals:
  // - kAborted, with the reason: the transaction was wounded, ended or timed out.
  // - kOverloaded: the table is full.
  // - kNotLeader: the ballot has ended.
  // - kInvalid: the transaction is prepared.
  runtime::Task<absl::StatusOr<runtime::Duration>> Acquire(
      paxos::Ballot ballot, TransactionId id, Age age, std::vector<Lock> wants,
      runtime::Duration wait_max, std::string* waits_for = nullptr,
      OnConflict on_conflict = OnConflict::kWound);

  // --- These methods CHECK that the table exists ---

  [[nodiscard]] bool TryAcquire(const TransactionId& id, const Age& age, std::vector<Lock> wants);
  // Protects the transaction from wounds. Returns kAborted if it is already wounded, and kInvalid
  // if it waits for a lock.
  absl::Status MarkPrepared(const TransactionId& id);
  void Release(const TransactionId& id);
  // Returns kAborted, with the reason, if the transaction was wounded.
  absl::Status CheckNotWounded(const TransactionId& id) const;
  bool Holds(const TransactionId& id, const Lock& lock) const { return table().Holds(id, lock); }
  const LockTable& table() const {
    CheckTable();
    return *table_;
  }

 private:
  struct Waiting;  // One request; lives in the frame of Acquire().

  void CheckTable() const { CHECK(table_) << "TX-EPOCH: there are no locks without a lead"; }
  LockTable& mutable_table() {
    CheckTable();
    return *table_;
  }
  void PassOnEffects();
  absl::Status BallotOver() const;
  absl::Status GiveUp(RequestId request);
  absl::Status Lost(const TransactionId& id) const;
  absl::Status Aborted(const LockConflict& conflict) const;

  const storage::GroupId group_;
  const LockTableOptions options_;
  const KeyPrinter print_keys_;
  std::optional<paxos::Ballot> ballot_;
  std::optional<LockTable> table_;  // Invariant: present exactly when ballot_ is.
  std::map<RequestId, Waiting*> waiting_;
  // When each transaction began to wait. A gateway repeats its request during a long wait.
  std::map<TransactionId, MonotonicTime> waiting_since_;
  uint64_t last_request_ = 0;
};

}  // namespace txn

#endif  // TXN_LEADER_LEADER_LOCKS_H_
