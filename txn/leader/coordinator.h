// Coordinator: runs commits at the leader of the group that records the outcome (TX-2PC,
// TX-COMMIT-TS).
//
//   one group:       locks, if any are missing -> guards of the readers -> one entry in the log
//   several groups:  guards of the readers -> a prepare in each log, all at once -> outcome
//
// Place:       part of each replica's Shard, active while the replica leads. It uses the locks of
//              the shard's participant.
// One group:   the entry's timestamp must be above all versions read and within all read guards
//              (TX-READ-GUARD). Otherwise the transaction aborts.
// Several:     a transaction is committed once all its prepares are logged, including this group's.
//              It commits at the largest prepare timestamp, and is acknowledged before the outcome
//              is logged. A new leader recomputes the outcome from the participants' votes; see the
//              example at ResolveInherited() in coordinator_commit.cc.
// Once:        a duplicate request joins the commit in progress, or gets the logged outcome
//              (TX-ONCE). An unlogged abort is final too, because the locks are gone.
// Outcomes:    are sent to the participants in the background once applied here (outcome_sender.h).
//              One whose locks are awaited hears of a commit at once (TX-EARLY-RELEASE).
// Errors:      see txn/shard/refusal.h.
// Concurrency: one loop.
// Paper:       Corbett et al. 2012, 4.2.1. Differences: read-only participants report guards
//              instead of logging a prepare; the coordinator prepares in parallel with the others.
#ifndef TXN_LEADER_COORDINATOR_H_
#define TXN_LEADER_COORDINATOR_H_

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "txn/leader/commit_calls.h"
#include "txn/leader/outcome_sender.h"
#include "txn/leader/participant.h"
#include "txn/leader/shard_context.h"
#include "txn/service.pb.h"

namespace txn {

struct Commitment;

class Coordinator {
 public:
  // The arguments must outlive the coordinator. Its tasks run in `scope`.
  Coordinator(const ShardContext* context, storage::GroupId group, Participant* participant,
              runtime::TaskScope* scope);
  ~Coordinator();

  // --- Leadership ---

  void Begin(ShardMachine* machine);
  void End();
  void HasEnded(const Ended& ended, const ShardMachine& machine);
  // Resolves inherited commits, and discards delivered and expired outcomes.
  void RunPeriodicWork(const GroupPtr& group);

  // --- Requests from gateways and participants ---

  runtime::Task<absl::StatusOr<isochron::txn::CommitReply>> Commit(GroupPtr group, CommitCall call);
  runtime::Task<absl::StatusOr<isochron::txn::ReportReply>> Report(
      GroupPtr group, isochron::txn::ReportRequest request);
  runtime::Task<absl::StatusOr<isochron::txn::ConcludeReply>> Conclude(
      GroupPtr group, isochron::txn::ConcludeRequest request);

  // The number of commits in progress.
  size_t commits() const { return commits_.size(); }

 private:
  using CommitmentPtr = std::shared_ptr<Commitment>;
  // The bounds on a commit timestamp.
  struct Limits {
    runtime::Timestamp at_least;
    runtime::Timestamp valid_through;
    truetime::Interval clock;  // The reading from which `at_least` follows.
  };

  // Returns the commit in progress, or null. If an earlier leader left the transaction prepared,
  // starts resolving it and returns that commit.
  CommitmentPtr UnderWay(const GroupPtr& group, const TransactionId& id);
  // Moves from `call` only if it succeeds.
  absl::StatusOr<CommitmentPtr> BeginCommit(const GroupPtr& group, CommitCall* call);
  // Holds back the reply to a report that came before its commit request. If the lead moves first,
  // the request goes to the successor, and the refusal sends the report there too.
  runtime::Task<absl::Status> AwaitRequest(TransactionId id, CommitmentPtr commit) const;
  runtime::Task<absl::StatusOr<Outcome>> OutcomeFor(GroupPtr group, TransactionId id,
                                                    std::string give_up,
                                                    std::vector<storage::GroupId> participants);
  runtime::Task<void> ProposeForget(GroupPtr group, std::vector<TransactionId> ids);
  runtime::Task<void> ProposeTrim(GroupPtr group, Trim trim);
  runtime::Task<void> ProposeClose(GroupPtr group);

  // --- Defined in coordinator_commit.cc ---

  // Runs the commit and delivers the result to all waiting requests.
  runtime::Task<void> RunCommit(GroupPtr group, CommitmentPtr commit);
  void Remove(const Commitment& commit);
  // Releases the transaction's locks if `why` proves that it cannot commit.
  absl::Status GiveUp(const Commitment& commit, const absl::Status& why);
  absl::Status CheckLeads(const Commitment& commit) const;
  // Waits until all `groups` have reported, the commit is refused, or the timeout expires.
  runtime::Task<absl::Status> AwaitReports(CommitmentPtr commit,
                                           std::vector<storage::GroupId> groups);
  runtime::Task<absl::Status> AwaitGuards(CommitmentPtr commit);
  // Computes the timestamp bounds. All read-only participants must have reported.
  absl::StatusOr<Limits> LimitsOf(const Commitment& commit) const;
  runtime::Task<absl::StatusOr<runtime::Timestamp>> CommitHere(GroupPtr group,
                                                               CommitmentPtr commit);
  runtime::Task<absl::StatusOr<runtime::Timestamp>> LogCommit(GroupPtr group, CommitmentPtr commit,
                                                              runtime::Timestamp at_least,
                                                              txn::Commit command);
  runtime::Task<void> CommitOverGroups(GroupPtr group, CommitmentPtr commit);
  runtime::Task<absl::Status> PrepareHere(GroupPtr group, CommitmentPtr commit);
  // Tells a participant of a commit that is not logged yet. The outcome's sender repeats it later.
  runtime::Task<void> TellEarly(storage::GroupId participant, TransactionId id,
                                Outcome outcome) const;
  // Performs commit wait, then answers the waiting requests.
  runtime::Task<void> Acknowledge(CommitmentPtr commit, runtime::Timestamp committed);
  // Logs, under `ballot`, the outcome of a transaction prepared here. Returns the outcome in force.
  runtime::Task<absl::StatusOr<Outcome>> LogDecision(GroupPtr group, paxos::Ballot ballot,
                                                     txn::Decide decide);
  runtime::Task<void> ResolveInherited(GroupPtr group, CommitmentPtr commit);
  // Asks the writers that have not reported for their votes. Fails if a vote remains unknown.
  runtime::Task<absl::Status> AskForVotes(CommitmentPtr commit);
  runtime::Task<absl::Status> AskForVote(CommitmentPtr commit, storage::GroupId participant);
  // Logs an abort, which has no effect on a prepared or decided transaction. Returns the outcome.
  runtime::Task<absl::StatusOr<Outcome>> LogAbort(GroupPtr group, TransactionId id, std::string why,
                                                  std::vector<storage::GroupId> participants);
  // Logs an abort so that the participants are notified promptly. If this replica no longer leads,
  // asks the next leader to do so.
  runtime::Task<void> TellOfAbort(GroupPtr group, TransactionId id, std::string why,
                                  std::vector<storage::GroupId> participants);
  runtime::Task<void> HaveConcluded(TransactionId id, std::string why,
                                    std::vector<storage::GroupId> participants);
  // Records the phase durations of a finished commit. `decided` is when it became irrevocable.
  void NoteTimes(runtime::Timestamp committed, runtime::MonotonicTime decided,
                 Commitment* commit) const;

  const ShardContext& context_;
  const storage::GroupId group_;
  Participant& participant_;
  runtime::TaskScope& scope_;
  // Enables TX-COMMIT-WAIT. False only in experiments.
  const bool commit_waits_;
  OutcomeSender sender_;
  std::map<TransactionId, CommitmentPtr> commits_;
  bool trimming_ = false;
  bool closing_ = false;
};

}  // namespace txn

#endif  // TXN_LEADER_COORDINATOR_H_
