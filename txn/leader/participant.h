// Participant: what a shard's leader does for the transactions that lock here: locks and locked
// reads, phase 1 of two-phase commit, and its end (TX-LOCKS, TX-EPOCH, TX-2PC, TX-READ-GUARD).
//
// Place:       a part of each replica's Shard; it works while the replica leads, from Begin() to
//              End(), and remembers nothing beyond that: what matters is in the group's log.
// States:      of a transaction here, in one ballot:
//
//                  Enter()         Prepare(), or the coordinator's commit      outcome applied
//      unknown ------------> open -------------------------------> committing ---------> ended
//                             |     Release(), silence, a wound                            ^
//                             +------------------------------------------------------------+
//
// Late:        those that ended lately are remembered with the reason, so that a message that comes
//              late does not begin them anew.
// Guards:      a committing reader's locks end with Release(), or when its guard has passed: what
//              is written after that gets a later timestamp (TX-READ-GUARD).
// In doubt:    who is prepared and hears nothing asks the coordinator's group, also after a restart
//              (TX-2PC).
// Errors:      refusal.h.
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
#include "runtime/event.h"
#include "runtime/task.h"
#include "runtime/task_scope.h"
#include "txn/calls/read_rows.h"
#include "txn/leader/attempt.h"
#include "txn/leader/leader_locks.h"
#include "txn/leader/outcome_log.h"
#include "txn/leader/shard_context.h"
#include "txn/service.pb.h"

namespace txn {

class Participant {
 public:
  // Both outlive it. Its tasks run in `scope`.
  Participant(const ShardContext* context, storage::GroupId group, runtime::TaskScope* scope);

  storage::GroupId group() const { return group_; }

  // --- The lead ---

  void Begin(paxos::Ballot ballot, const std::map<TransactionId, PreparedTable::Entry>& prepared);
  void End();
  // The transaction has an outcome here.
  void HasEnded(const Ended& ended);
  // Frees what is silent or past its guard, and asks for outcomes. To be called now and then.
  void RunPeriodicWork(const GroupPtr& group);

  // --- While keys are given to another shard (SH-SPLIT); participant_keys.cc ---

  // From now on, until Reopen() or the end of the lead, nobody gets locks on these keys or reads under them, and
  // who has some and does not commit yet has lost them. Otherwise what is read here could be written there.
  // UNAVAILABLE: others are being given away.
  absl::Status Close(const GroupPtr& group, KeyRange range);
  void Reopen() { closed_.reset(); }
  const std::optional<KeyRange>& closed() const { return closed_; }
  // What was promised to transactions that commit and have locks there: nobody else writes these keys at or below
  // it (TX-READ-GUARD).
  runtime::Timestamp GuardedIn(const KeyRange& range) const;
  void RangeChanged(const ShardDescriptor& descriptor);

  // --- Asked by gateways and coordinators ---

  runtime::Task<absl::StatusOr<isochron::txn::AccessReply>> Access(
      GroupPtr group, isochron::txn::AccessRequest request);
  runtime::Task<absl::StatusOr<isochron::txn::PrepareReply>> Prepare(
      GroupPtr group, isochron::txn::PrepareRequest request);
  // Whether it is prepared here. If it is not, it never will be.
  runtime::Task<absl::StatusOr<isochron::txn::VoteReply>> Vote(GroupPtr group,
                                                               isochron::txn::VoteRequest request);
  // It has ended, or was given up. Whoever is prepared stays so.
  // `committed`: when it has; 0, if it has not.
  absl::Status Release(const GroupPtr& group, const TransactionId& id,
                       runtime::Timestamp committed);
  // `commits_at`: it has written nothing and commits then; Min(): it goes on.
  absl::Status KeepAlive(const GroupPtr& group, const Attempt& attempt,
                         runtime::Timestamp commits_at);
  // Applies the coordinator's outcome; ends when it stands in the log and its rows can be read.
  static runtime::Task<absl::Status> Resolve(const ShardContext* context, GroupPtr group,
                                             TransactionId id, Outcome outcome);

  // Of the whole shard.
  OutcomeLog& outcomes() { return outcomes_; }

  // --- For the coordinator of the same shard ---

  // Begins or goes on with a transaction here, or says why it cannot (TX-EPOCH).
  absl::Status Enter(const GroupPtr& group, const Attempt& attempt);
  // After Enter(), in the ballot that was then.
  runtime::Task<absl::StatusOr<runtime::Duration>> TakeLocks(GroupPtr group, paxos::Ballot ballot,
                                                             Attempt attempt,
                                                             std::vector<Lock> locks,
                                                             runtime::Duration wait_max,
                                                             std::string* waits_for = nullptr);
  // Checks that all that is written here is locked, and makes it safe from wounds.
  absl::Status BeginCommit(const TransactionId& id, const std::vector<Write>& writes);
  // The same for phase 1 of several groups; until when what it has only read here is guarded (TX-READ-GUARD).
  absl::StatusOr<runtime::Timestamp> BeginPrepare(const GroupPtr& group, const TransactionId& id,
                                                  const std::vector<Write>& writes);
  // Logs it, in this ballot, at or above `at_least`; the prepare timestamp.
  runtime::Task<absl::StatusOr<runtime::Timestamp>> LogPrepare(
      GroupPtr group, paxos::Ballot ballot, txn::Prepare prepare, runtime::Timestamp at_least,
      paxos::ProposalTimes* times = nullptr);
  // Ends a transaction here that has no outcome in the log.
  void GiveUp(const TransactionId& id, const std::string& why);
  bool IsOpen(const TransactionId& id) const { return open_.contains(id); }
  const std::optional<paxos::Ballot>& ballot() const { return locks_.ballot(); }
  // What is written now gets a timestamp at or above it: now, by this node's clock, and above what transactions have read
  // here that committed by another's (TX-READ-GUARD).
  absl::StatusOr<runtime::Timestamp> NextWrite() const;
  // Refuses with kNotLeader, and who leads, if this replica does not. Its lease may be late.
  absl::Status CheckLeads(const GroupPtr& group) const {
    return ballot() ? absl::OkStatus() : NotLeading(group);
  }
  // The ballot to which a proposal is bound that rests on locks of `ballot`.
  std::optional<paxos::Ballot> Epoch(paxos::Ballot ballot) const {
    return checks_epoch_ ? std::optional(ballot) : std::nullopt;
  }

  // For views. Null: this replica does not lead.
  const LockTable* lock_table() const { return locks_.ballot() ? &locks_.table() : nullptr; }

 private:
  absl::Status NotLeading(const GroupPtr& group) const;
  // ABORTED, with the reason, if it has ended here lately.
  absl::Status CheckNotEnded(const TransactionId& id) const;

  struct Open {
    MonotonicTime heard_at;
    bool committing = false;
    // Of a reader that commits: see Guards.
    std::optional<runtime::Timestamp> guarded_until = {};
    // Of any that has read here and commits.
    runtime::Timestamp guard = runtime::Timestamp::Min();
  };
  // Phase 1 of a transaction whose gateway waits for the report.
  struct Awaited {
    bool by_gateway = true;
    isochron::txn::ReportRequest report = {};
    runtime::Event done = {};
  };
  struct Doubt {
    MonotonicTime ask_at;
    bool asking = false;
  };

  absl::Status CheckInShard(const GroupPtr& group, const std::vector<Lock>& locks) const;
  // Ends those that have locks on some of these keys and do not commit yet.
  void EndThoseIn(const KeyRange& range, const std::string& why);
  void Remember(const TransactionId& id, const std::string& why);
  // The rows that it has locked, the newest there are.
  runtime::Task<absl::StatusOr<RowsFound>> Read(GroupPtr group, TransactionId id,
                                                RowsWanted wanted);
  // Logs the writes, if there are any, and reports.
  runtime::Task<void> RunPrepare(GroupPtr group, paxos::Ballot ballot, txn::Prepare prepare,
                                 runtime::NodeId coordinator_node,
                                 isochron::txn::ReportRequest report,
                                 std::shared_ptr<Awaited> awaited);
  // Tells the coordinator once more, if it is prepared.
  void ReportAgain(const GroupPtr& group, const isochron::txn::PrepareRequest& request);
  // Whether it has locked more than it writes.
  bool HoldsBesides(const TransactionId& id, const std::vector<Write>& writes) const;
  // Promises that nothing that conflicts with its read locks is written at or below the result.
  absl::StatusOr<runtime::Timestamp> Guard(const GroupPtr& group) const;
  // `prepared`: there is something in the log that an outcome is to end.
  runtime::Task<void> Report(GroupPtr group, runtime::NodeId coordinator_node,
                             isochron::txn::ReportRequest report, bool prepared);
  runtime::Task<void> Inquire(GroupPtr group, TransactionId id, storage::GroupId coordinator);

  const ShardContext& context_;
  const storage::GroupId group_;
  runtime::TaskScope& scope_;
  // TX-EPOCH, off in experiments only.
  const bool checks_epoch_;
  // SH-SPLIT, off in experiments only.
  const bool closes_keys_;
  LeaderLocks locks_;
  std::map<TransactionId, Open> open_;
  absl::flat_hash_map<TransactionId, std::string> ended_;  // With the reasons.
  std::deque<TransactionId> ended_order_;
  std::map<TransactionId, Doubt> doubts_;
  // The latest commit of those that have only read here.
  runtime::Timestamp read_through_ = runtime::Timestamp::Min();
  OutcomeLog outcomes_;
  std::optional<KeyRange> closed_;
  uint64_t key_changes_ = 0;  // Locks that were granted after one are not what was asked for.
};

}  // namespace txn

#endif  // TXN_LEADER_PARTICIPANT_H_
