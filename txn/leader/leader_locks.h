// LeaderLocks: wraps a leader's LockTable so that coroutines can await locks (TX-LOCKS, TX-EPOCH).
//
//   CO_ASSIGN_OR_RETURN(Duration waited, co_await locks.Acquire(ballot, id, age, {lock}, 2s));
//
// Place:       one per replica, used by its participant. The table exists only between Begin() and
//              End(), while the replica leads under one ballot.
// Waiting:     a wait ends on a grant, a wound, a deadlock, a timeout, the end of the transaction
//              or ballot, or the cancellation of its task.
// Tries:       calls for the same locks of one transaction share one request in the table. When a
//              try with a `try_max` ends, the request keeps its place until the next try arrives.
// Concurrency: one loop.
#ifndef TXN_LEADER_LEADER_LOCKS_H_
#define TXN_LEADER_LEADER_LOCKS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "paxos/kernel/ballot.h"
#include "runtime/base/check.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "runtime/world/world.h"
#include "storage/ids.h"
#include "txn/kernel/lock_table.h"
#include "txn/kernel/prepared_table.h"
#include "txn/leader/attempt.h"

namespace txn {

class LeaderLocks {
 public:
  // Called at growing intervals for as long as a request waits, first after a millisecond.
  using StillWaits = std::function<void(const TransactionId&, RequestId)>;

  // With a `world`, the waits of its own clients count in its throttle.
  LeaderLocks(storage::GroupId group, LockTableOptions options, KeyPrinter print_keys,
              StillWaits still_waits = {}, runtime::World* world = nullptr);

  // --- The ballot ---

  // Creates the table and restores the locks of prepared transactions (TX-EPOCH).
  void Begin(paxos::Ballot ballot, const std::map<TransactionId, PreparedTable::Entry>& prepared);
  void End();
  // The ballot of the current table, or nullopt if this replica does not lead.
  const std::optional<paxos::Ballot>& ballot() const { return ballot_; }

  // Acquires locks only if `ballot` is still current (TX-EPOCH), and returns the time waited.
  // Describes the blocker in the optional `waits_for`, which must outlive the task. Refusals:
  // - kAborted, with the reason: the transaction was wounded, ended or timed out, or is the victim
  //   of a deadlock. With `still_waits`, only this try is over.
  // - kOverloaded: the table is full.
  // - kNotLeader: the ballot has ended.
  // - kInvalid: the transaction is prepared.
  runtime::Task<absl::StatusOr<runtime::Duration>> Acquire(
      paxos::Ballot ballot, TransactionId id, Age age, std::vector<Lock> wants,
      runtime::Duration wait_max, std::string* waits_for = nullptr,
      OnConflict on_conflict = OnConflict::kWound, WaitTerms terms = {});

  // --- These methods CHECK that the table exists ---

  [[nodiscard]] bool TryAcquire(const TransactionId& id, const Age& age, std::vector<Lock> wants);
  // Does what Acquire() would, if that needs no wait, wound or refusal. Otherwise returns false.
  [[nodiscard]] bool GrantAtOnce(const TransactionId& id, const Age& age,
                                 const std::vector<Lock>& wants, MonotonicTime now) {
    return !victims_.contains(id) && mutable_table().GrantAtOnce(id, age, wants, now);
  }
  // Protects the transaction from wounds. Returns kAborted if it is already wounded, and kInvalid
  // if it waits for a lock.
  absl::Status MarkPrepared(const TransactionId& id);
  void Release(const TransactionId& id);
  // Returns kAborted, with the reason, if the transaction was wounded.
  absl::Status CheckNotWounded(const TransactionId& id) const;
  bool Holds(const TransactionId& id, const Lock& lock) const { return table().Holds(id, lock); }
  // Takes the requests out of the queue whose next try is overdue.
  void DropAbandoned();
  // Ends the transaction's waiting requests that it made before this withdrawal (TX-WITHDRAW).
  void Withdraw(const TransactionId& id, uint64_t withdrawals);

  // --- For the deadlock detector; these methods CHECK that the request waits ---

  const WaitTerms& TermsOf(RequestId request) const;
  // Starts the intervals of StillWaits anew.
  void LookAgainSoon(RequestId request);
  void LetPass(RequestId request);
  // Refuses the transaction's requests, present and future. Its gateway then releases its locks.
  void RefuseVictim(const TransactionId& id, std::string why);
  std::string Describe(const LockConflict& conflict) const {
    return Explain(conflict, print_keys_);
  }

  // The victims that their gateways have yet to release, for the simulator's invariants.
  const std::map<TransactionId, absl::Status>& victims() const { return victims_; }
  const LockTable& table() const {
    CheckTable();
    return *table_;
  }

 private:
  struct Waiting;  // One waiting request, which its tries share.

  void CheckTable() const { CHECK(table_) << "TX-EPOCH: there are no locks without a lead"; }
  LockTable& mutable_table() {
    CheckTable();
    return *table_;
  }
  void PassOnEffects();
  absl::Status BallotOver() const;
  // Enters a request. Returns its wait, or null if it is granted at once.
  absl::StatusOr<std::shared_ptr<Waiting>> Request(const TransactionId& id, const Age& age,
                                                   std::vector<Lock> wants, OnConflict on_conflict);
  // Ends a try whose request still waits, and returns its refusal.
  absl::Status EndTry(Waiting* waiting, const absl::Status& waited, bool repeated);
  // Cancels the transaction's requests that are between two tries.
  void DropUntried(const TransactionId& id);
  void Cancel(RequestId request);
  absl::Status Lost(const TransactionId& id) const;
  absl::Status Aborted(const LockConflict& conflict) const;

  const storage::GroupId group_;
  const LockTableOptions options_;
  const KeyPrinter print_keys_;
  const StillWaits still_waits_;
  runtime::World* const world_;
  std::optional<paxos::Ballot> ballot_;
  std::optional<LockTable> table_;  // Invariant: present exactly when ballot_ is.
  std::map<RequestId, std::shared_ptr<Waiting>> waiting_;  // Invariant: those in the table.
  std::map<TransactionId, absl::Status> victims_;          // Until their release.
  uint64_t last_request_ = 0;
};

}  // namespace txn

#endif  // TXN_LEADER_LEADER_LOCKS_H_
