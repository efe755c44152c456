// Participant: a shard leader's side of read-write transactions: locks, locked reads and both
// phases of two-phase commit (TX-LOCKS, TX-EPOCH, TX-2PC, TX-READ-GUARD).
//
// Place:       part of each replica's Shard, active while the replica leads. Its state lasts from
//              Begin() to End(); all durable state is in the group's log.
// States:      within one ballot, a transaction moves as follows:
//
//                  Enter()         Prepare(), or the coordinator's commit      outcome applied
//      unknown ------------> open -------------------------------> committing ---------> ended
//                             |     Release(), silence, a wound                            ^
//                             +------------------------------------------------------------+
//
// Late calls:  recently ended transactions are remembered with the reason, so that a late message
//              does not reopen them. Only one that ended by silence may come back, and its old
//              requests are then refused as after a change of leader (TX-ALIVE).
// Guards:      a read-only participant in a commit keeps the locks until Release(), or until its
//              guard expires. Writes after that get a later timestamp (TX-READ-GUARD).
// Promises:    an open transaction gets a short guard too, so that its gateway need not confirm the
//              locks after each read elsewhere (TX-PROMISE).
// Unlocking:   a commit that others wait for frees its locks when its last entry is proposed,
//              before it has ended (proposed_commits.h).
// In doubt:    a prepared participant that receives no outcome asks the coordinator's group, also
//              after a restart (TX-2PC).
// Errors:      see txn/shard/refusal.h.
// Concurrency: one loop.
// Paper:       Corbett et al. 2012, 4.2.1.
#ifndef TXN_LEADER_PARTICIPANT_H_
#define TXN_LEADER_PARTICIPANT_H_

#include <cstddef>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "txn/calls/read_rows.h"
#include "txn/leader/attempt.h"
#include "txn/leader/commit_calls.h"
#include "txn/leader/deadlock_detector.h"
#include "txn/leader/leader_locks.h"
#include "txn/leader/locked_read.h"
#include "txn/leader/outcome_log.h"
#include "txn/leader/proposed_commits.h"
#include "txn/leader/shard_context.h"
#include "txn/service.pb.h"

namespace txn {

class Participant {
 public:
  // `context` and `scope` must outlive the participant. Its tasks run in `scope`.
  Participant(const ShardContext* context, storage::GroupId group, runtime::TaskScope* scope);

  storage::GroupId group() const { return group_; }

  // --- Leadership ---

  void Begin(paxos::Ballot ballot, const std::map<TransactionId, PreparedTable::Entry>& prepared);
  void End();
  // Called when a transaction's outcome is applied. Releases its locks.
  void HasEnded(const Ended& ended);
  void HasInstalled(const TransactionId& id) { GiveUp(id, "it committed"); }
  // Ends silent transactions and those with expired guards, and asks for overdue outcomes.
  void RunPeriodicWork(const GroupPtr& group);

  // --- Hand-overs and splits (TX-BEQUEST, SH-SPLIT); participant_keys.cc ---

  // Encodes the open transactions and their locks for the next leader.
  std::string Bequeath() const;
  // Opens the transactions of a bequest. Call it right after Begin().
  void Inherit(const std::string& bytes, const ShardDescriptor& descriptor);
  // Refuses locks on `keys` until Reopen() or End(), and suspends the open transactions that hold
  // some. Returns their locks as the bequest for `child`, or FAILED_PRECONDITION if other keys
  // are closed.
  absl::StatusOr<std::string> Close(const GroupPtr& group, KeySet keys, storage::GroupId child);
  void Reopen();
  const std::optional<KeySet>& closed() const { return closed_; }
  // Returns the latest read guard or promise of the transactions with locks in `range`. No other
  // transaction may write those keys at or below it (TX-READ-GUARD, TX-PROMISE).
  runtime::Timestamp GuardedIn(const KeyRange& range) const;
  // Makes no new promise for a while. Returns whether those for locks in `range` have all ended.
  bool StopPromising(const KeyRange& range);
  // Shortens a transaction's read guard to its commit timestamp, or ends it after an abort. The
  // outcome must be certain. It need not be logged, which is impossible during a hand-over.
  void SettleGuard(const GroupPtr& group, const TransactionId& id, const Outcome& outcome);
  void RangeChanged(const ShardDescriptor& descriptor);

  // --- Requests from gateways and coordinators ---

  runtime::Task<absl::StatusOr<LockedRows>> Access(GroupPtr group, LockedRead read);
  // Does the work of Access() if that needs no wait: the locks are free, and the rows are cached.
  // Otherwise returns false, and Access() waits or refuses; participant_at_once.cc (TX-AT-ONCE).
  // The reply may then have some rows, which must not be used.
  bool TryAccess(const GroupPtr& group, const LockedRead& read, LockedRows* reply);
  runtime::Task<absl::StatusOr<isochron::txn::PrepareReply>> Prepare(GroupPtr group,
                                                                     PrepareCall call);
  // TX-RECLAIM; participant_reclaim.cc.
  runtime::Task<absl::StatusOr<isochron::txn::ReclaimReply>> Reclaim(
      GroupPtr group, isochron::txn::ReclaimRequest request);
  // Answers whether the transaction is prepared here. If not, logs an abort to make that final.
  runtime::Task<absl::StatusOr<isochron::txn::VoteReply>> Vote(GroupPtr group,
                                                               isochron::txn::VoteRequest request);
  // Releases a finished or abandoned transaction's locks, unless it is prepared. Later writes go
  // above `committed`: its commit timestamp, a snapshot that it has relied on, or 0.
  absl::Status Release(const GroupPtr& group, const TransactionId& id,
                       runtime::Timestamp committed);
  // Marks the transaction as alive, and confirms that it has its locks.
  absl::StatusOr<isochron::txn::KeepAliveReply> KeepAlive(
      const GroupPtr& group, const isochron::txn::KeepAliveRequest& request);
  // Logs the coordinator's outcome. Returns when it is applied and the rows are readable.
  static runtime::Task<absl::Status> Resolve(const ShardContext* context, GroupPtr group,
                                             TransactionId id, Outcome outcome);

  // The shard's outcome log, which the coordinator shares.
  OutcomeLog& outcomes() { return outcomes_; }
  const LeaderLocks& locks() const { return locks_; }
  DeadlockDetector& deadlocks() { return deadlocks_; }

  // --- For the coordinator of the same shard ---

  // Opens or continues a transaction here, or returns why it cannot go on (TX-EPOCH).
  absl::Status Enter(const GroupPtr& group, const Attempt& attempt) {
    return Enter(group, attempt, group->Now());
  }
  absl::Status Enter(const GroupPtr& group, const Attempt& attempt, const paxos::Moment& moment);
  // Like Enter(), for a commit or prepare. It is refused during a hand-over, so that the successor
  // gets it. Otherwise the transaction's fate is decided in this ballot.
  absl::Status EnterToCommit(const GroupPtr& group, const Attempt& attempt);
  // Undoes EnterToCommit() for a commit that did not get its locks, and goes on waiting for them.
  void WithdrawCommit(const TransactionId& id);
  // Acquires locks and returns the time waited. `ballot` is the one in which Enter() succeeded.
  runtime::Task<absl::StatusOr<runtime::Duration>> TakeLocks(
      GroupPtr group, paxos::Ballot ballot, Attempt attempt, std::vector<Lock> locks,
      runtime::Duration wait_max, std::string* waits_for = nullptr,
      OnConflict on_conflict = OnConflict::kWound);
  // Waits until the transaction can read what unlocked commits have written under its locks. Call
  // it between taking locks and reading. It does not suspend after its last check.
  runtime::Task<absl::Status> AwaitProposed(GroupPtr group, TransactionId id, Sees sees,
                                            runtime::Duration wait_max, Following following = {});
  // The last entry of a commit has got its slot. Frees the locks if that helps a waiting request.
  void CommitProposed(ProposedCommit commit);
  const ProposedCommits& proposed() const { return proposed_; }
  // Whether a request waits for one of the transaction's locks, and may get it early.
  bool IsAwaited(const TransactionId& id) const { return !WaitersFor(id).empty(); }
  // Returns a key of `locks`, which the transaction holds, that has a version above `since`.
  runtime::Task<absl::StatusOr<std::optional<Key>>> FindChange(GroupPtr group,
                                                               std::vector<Lock> locks,
                                                               runtime::Timestamp since);
  // Checks that every written key is locked, and protects the transaction from wounds.
  absl::Status BeginCommit(const TransactionId& id, const std::vector<Write>& writes);
  // Like BeginCommit(), for a multi-group commit. Returns the read guard for the keys that the
  // transaction only read here (TX-READ-GUARD).
  absl::StatusOr<runtime::Timestamp> BeginPrepare(const GroupPtr& group,
                                                  const txn::Prepare& prepare);
  // Logs the prepare under `ballot`. Returns its timestamp, which is at least `at_least`. `clock`
  // receives the interval from which that was chosen, and must outlive the task.
  runtime::Task<absl::StatusOr<runtime::Timestamp>> LogPrepare(
      GroupPtr group, paxos::Ballot ballot, txn::Prepare prepare, runtime::Timestamp at_least,
      truetime::Interval* clock, paxos::ProposalTimes* times = nullptr);
  // Ends a transaction here that has no outcome in the log.
  void GiveUp(const TransactionId& id, const std::string& why);
  bool IsOpen(const TransactionId& id) const { return open_.contains(id); }
  // Whether the transaction ended here recently, and cannot come back.
  bool HasEndedRecently(const TransactionId& id) const;
  const std::optional<paxos::Ballot>& ballot() const { return locks_.ballot(); }
  // Returns the lower bound for a new write's timestamp: Now().latest, and above the commits of
  // earlier readers here, which other clocks timestamped (TX-READ-GUARD). `clock`, if given,
  // receives Now().
  absl::StatusOr<runtime::Timestamp> NextWrite(truetime::Interval* clock = nullptr) const;
  // Returns kNotLeader, with a leader hint, unless this replica leads. Does not check the lease.
  absl::Status CheckLeads(const GroupPtr& group) const {
    return ballot() ? absl::OkStatus() : NotLeading(group);
  }
  // Returns kNotNow while this leader is handing over.
  static absl::Status CheckStays(const GroupPtr& group);
  // Returns the ballot to bind a proposal to, if it relies on locks taken under `ballot`.
  std::optional<paxos::Ballot> Epoch(paxos::Ballot ballot) const {
    return checks_epoch_ ? std::optional(ballot) : std::nullopt;
  }

  // Returns the table for system views, or null if this replica does not lead.
  const LockTable* lock_table() const { return locks_.ballot() ? &locks_.table() : nullptr; }

  struct Open {
    MonotonicTime heard_at;
    Age age;
    // The ballot that its requests must name: the `epoch_` in which it was opened, perhaps at a
    // predecessor (TX-BEQUEST).
    paxos::Ballot ballot;
    // The generation in which some of its locked keys left the shard, and the newest generation
    // that its gateway has named. It cannot go on until the gateway has caught up (TX-RECLAIM).
    uint64_t moved_in = 0;
    uint64_t known_generation = 0;
    std::vector<storage::GroupId> heirs = {};  // The children that were given some of its locks.
    bool suspended = false;                    // It holds locks in the closed range.
    uint64_t withdrawals = 0;                  // Requests with a lower count are void.
    bool asked_to_commit = false;
    bool committing = false;
    Sees sees = Sees::kCertain;  // What its last request could take into account.
    // When the locks expire. Set only for a committing transaction with no writes here.
    std::optional<runtime::Timestamp> guarded_until = {};
    // The read guard of a committing transaction, whether or not it also writes here.
    runtime::Timestamp guard = runtime::Timestamp::Min();
    // The end of its promise. A transaction that asks to commit reads no more, and needs none.
    runtime::Timestamp promised = runtime::Timestamp::Min();
  };
  // For the simulator's invariants.
  const std::map<TransactionId, Open>& transactions() const { return open_; }

 private:
  // Whether this leader is in wound-wait mode. It can leave that mode, but never enters it.
  bool Wounds() const;
  std::vector<storage::GroupId> HeirsOf(const TransactionId& id) const;
  absl::Status NotLeading(const GroupPtr& group) const;
  // Returns ABORTED, with the reason, if the transaction ended here recently.
  absl::Status CheckNotEnded(const TransactionId& id) const;

  // Phase 1 of a transaction whose gateway waits for the report.
  struct Awaited {
    bool by_gateway = true;
    isochron::txn::ReportRequest report = {};
    runtime::Event done = {};
  };
  struct Ending {
    std::string why;
    bool by_silence = false;
  };
  struct Doubt {
    MonotonicTime ask_at;
    bool asking = false;
  };

  absl::Status CheckInShard(const GroupPtr& group, const std::vector<Lock>& locks) const;
  // Passes a keep-alive or a release on to the heirs, which the gateway may not know yet.
  void KeepHeirsAlive(const Attempt& attempt);
  void ReleaseHeirs(const TransactionId& id, runtime::Timestamp committed);
  // Fills in what a reply says about the transaction's locks, which must be held right now.
  void Certify(const GroupPtr& group, const TransactionId& id, const paxos::Moment& moment,
               LockedRows* reply) const;
  static Sees SeesOf(const LockedRead& read);
  // Whether an unlocked commit is that of the request's transaction, or wrote under its locks.
  bool MeetsProposed(const LockedRead& read) const;
  // Refuses a read of keys that the transaction has not locked.
  absl::Status CheckLocked(const TransactionId& id, const RowsWanted& wanted,
                           size_t existence_gets) const;
  // Completes a reply that has its rows. No commit that may have deleted a row is above `newest`.
  static void Deliver(bool scans, size_t existence_gets, runtime::Timestamp newest,
                      LockedRows* reply);
  // Removes the locks that an open transaction is in the way of, and returns their positions.
  std::vector<uint32_t> SkipContended(const TransactionId& id, std::vector<Lock>* locks) const;
  absl::Status LocksLost(const TransactionId& id) const;
  void Remember(const TransactionId& id, Ending ending);
  // Frees the locks of a transaction whose gateway is silent. It may reclaim them later.
  void Expire(const TransactionId& id, const std::string& why);
  bool HasExpired(const TransactionId& id) const;
  // Returns none below level 2, where no lock is freed early.
  std::vector<WaitEdge> WaitersFor(const TransactionId& id) const;
  // Returns whether the commit has freed its locks.
  bool OutcomeProposed(const GroupPtr& group, const TransactionId& id, runtime::Timestamp at);
  // After a wait: whether the transaction still has the locks that it had under `ballot`, when
  // `key_changes_` was `changes`.
  absl::Status CheckStillHolds(const GroupPtr& group, const TransactionId& id,
                               std::optional<paxos::Ballot> ballot, uint64_t changes) const;
  // Waits a limited time for the prepared transactions that insert keys which `read` seeks under
  // existence locks.
  runtime::Task<absl::Status> AwaitInserts(GroupPtr group, TransactionId id, paxos::Ballot ballot,
                                           const LockedRead* read);
  // Reads the rows that a request wants into its reply.
  runtime::Task<absl::Status> ReadInto(GroupPtr group, TransactionId id, RowsWanted wanted,
                                       size_t existence_gets, LockedRows* reply);
  // Reads the newest versions of rows that the transaction has locked. The last `existence_gets`
  // keys need only an existence lock.
  runtime::Task<absl::StatusOr<RowsFound>> Read(GroupPtr group, TransactionId id, RowsWanted wanted,
                                                size_t existence_gets);
  // Logs the writes, if any, and reports to the coordinator.
  runtime::Task<void> RunPrepare(GroupPtr group, paxos::Ballot ballot, txn::Prepare prepare,
                                 runtime::NodeId coordinator_node,
                                 isochron::txn::ReportRequest report,
                                 std::shared_ptr<Awaited> awaited);
  // Resends the report to the coordinator if phase 1 has finished.
  void ReportAgain(const GroupPtr& group, const PrepareCall& call);
  // Whether the transaction holds locks on keys that it does not write.
  bool HoldsBesides(const TransactionId& id, const std::vector<Write>& writes) const;
  // Returns a read guard: no write that conflicts with the read locks commits at or below it.
  absl::StatusOr<runtime::Timestamp> Guard(const GroupPtr& group, runtime::Duration length) const;
  // Extends an open transaction's promise by up to `length`, and returns its end, or Min().
  runtime::Timestamp Promise(const GroupPtr& group, const TransactionId& id,
                             runtime::Duration length, const paxos::Moment& moment);
  // Sends the report. `prepared` says that a Prepare is logged here and needs an outcome.
  runtime::Task<void> Report(GroupPtr group, runtime::NodeId coordinator_node,
                             isochron::txn::ReportRequest report, bool prepared);
  runtime::Task<void> Inquire(GroupPtr group, TransactionId id, storage::GroupId coordinator);

  const ShardContext& context_;
  const storage::GroupId group_;
  runtime::TaskScope& scope_;
  // Enables the ballot checks of TX-EPOCH. False only in experiments.
  const bool checks_epoch_;
  // Enables closing the moved keys during a split (SH-SPLIT). False only in experiments.
  const bool closes_keys_;
  LeaderLocks locks_;
  DeadlockDetector deadlocks_;
  ProposedCommits proposed_{&locks_};
  std::map<TransactionId, Open> open_;
  // The ballot that newly opened transactions are told. It starts as the leader's, and changes with
  // each Expire(), so that no transaction is opened twice under the same one (TX-EPOCH).
  paxos::Ballot epoch_;
  absl::flat_hash_map<TransactionId, Ending> ended_;  // The recently ended transactions.
  std::deque<TransactionId> ended_order_;
  std::map<TransactionId, Doubt> doubts_;
  // The highest timestamp at which a transaction relies on reads that no lock protects any more.
  runtime::Timestamp read_through_ = runtime::Timestamp::Min();
  MonotonicTime promises_from_ = MonotonicTime::Min();  // See StopPromising().
  OutcomeLog outcomes_;
  std::optional<KeySet> closed_;
  // Counts changes to the lockable keys, to detect one that happens during a lock wait.
  uint64_t key_changes_ = 0;
};

}  // namespace txn

#endif  // TXN_LEADER_PARTICIPANT_H_
