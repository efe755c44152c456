// Coordinator: what the leader of the group that decides does for a commit (TX-2PC, TX-COMMIT-TS).
//
//   one group:       locks, if any are missing -> guards of the readers -> one entry in the log
//   several groups:  guards of the readers -> a prepare in each log, all at once -> outcome
//
// Place:       a part of each replica's Shard, beside the participant, whose locks it uses; it works
//              while the replica leads.
// One group:   its entry's timestamp is above what readers have read, and within all guards
//              (TX-READ-GUARD), or it aborts.
// Several:     a transaction has committed when all its prepares are in their logs, this group's among them,
//              at the latest of their timestamps. So it is acknowledged before the outcome is written down,
//              and a leader that finds it prepared here asks the others, of whom nobody can say no any more.
// Once:        a commit that is asked for again while it is under way is joined; afterwards its
//              outcome stands in the log (TX-ONCE). An abort of which nothing is in the log is final
//              too: the locks are gone.
// Outcomes:    go to the participants when they can be read here; nobody waits for that (see
//              outcome_sender.h).
// Errors:      refusal.h.
// Concurrency: one loop.
// Paper:       Corbett et al. 2012, 4.2.1. Differences: readers report guards instead of logging a
//              prepare; the coordinator prepares like the others, and beside them.
#ifndef TXN_LEADER_COORDINATOR_H_
#define TXN_LEADER_COORDINATOR_H_

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/task.h"
#include "runtime/task_scope.h"
#include "txn/leader/outcome_sender.h"
#include "txn/leader/participant.h"
#include "txn/leader/shard_context.h"
#include "txn/service.pb.h"

namespace txn {

struct Commitment;

class Coordinator {
 public:
  // All outlive it. Its tasks run in `scope`.
  Coordinator(const ShardContext* context, storage::GroupId group, Participant* participant,
              runtime::TaskScope* scope);
  ~Coordinator();

  // --- The lead ---

  void Begin(ShardMachine* machine);
  void End();
  void HasEnded(const Ended& ended, const ShardMachine& machine);
  // Forgets what all participants have, and what is old. To be called now and then.
  void RunPeriodicWork(const GroupPtr& group);

  // --- Asked by gateways and participants ---

  runtime::Task<absl::StatusOr<isochron::txn::CommitReply>> Commit(
      GroupPtr group, isochron::txn::CommitRequest request);
  runtime::Task<absl::StatusOr<isochron::txn::ReportReply>> Report(
      GroupPtr group, isochron::txn::ReportRequest request);
  runtime::Task<absl::StatusOr<isochron::txn::ConcludeReply>> Conclude(
      GroupPtr group, isochron::txn::ConcludeRequest request);

  // Commits under way.
  size_t commits() const { return commits_.size(); }

 private:
  using CommitmentPtr = std::shared_ptr<Commitment>;
  // Of a commit's timestamp.
  struct Limits {
    runtime::Timestamp at_least;
    runtime::Timestamp valid_through;
  };

  // The commit that is under way, or that an earlier leader has left prepared, which is then settled. Null: none.
  CommitmentPtr UnderWay(const GroupPtr& group, const TransactionId& id);
  absl::StatusOr<CommitmentPtr> BeginCommit(const GroupPtr& group,
                                            isochron::txn::CommitRequest request);
  runtime::Task<absl::StatusOr<Outcome>> OutcomeFor(GroupPtr group, TransactionId id,
                                                    std::string give_up,
                                                    std::vector<storage::GroupId> participants);
  runtime::Task<void> ProposeForget(GroupPtr group, std::vector<TransactionId> ids);
  runtime::Task<void> ProposeTrim(GroupPtr group, Trim trim);
  runtime::Task<void> ProposeClose(GroupPtr group);

  // --- coordinator_commit.cc ---

  // Ends with an answer for all who wait for it.
  runtime::Task<void> RunCommit(GroupPtr group, CommitmentPtr commit);
  void Remove(const Commitment& commit);
  // Frees the locks of one that is certain not to commit.
  absl::Status GiveUp(const Commitment& commit, const absl::Status& why);
  absl::Status CheckLeads(const Commitment& commit) const;
  // Until all are there, it is refused, or the time for them is over.
  runtime::Task<absl::Status> AwaitReports(CommitmentPtr commit,
                                           std::vector<storage::GroupId> groups);
  runtime::Task<absl::Status> AwaitGuards(CommitmentPtr commit);
  // When its readers have reported.
  absl::StatusOr<Limits> LimitsOf(const Commitment& commit) const;
  runtime::Task<absl::StatusOr<runtime::Timestamp>> CommitHere(GroupPtr group,
                                                               CommitmentPtr commit);
  runtime::Task<absl::StatusOr<runtime::Timestamp>> LogCommit(GroupPtr group, CommitmentPtr commit,
                                                              runtime::Timestamp at_least,
                                                              txn::Commit command);
  runtime::Task<void> CommitOverGroups(GroupPtr group, CommitmentPtr commit);
  runtime::Task<absl::Status> PrepareHere(GroupPtr group, CommitmentPtr commit);
  // Tells whoever waits, after commit wait.
  runtime::Task<void> Acknowledge(CommitmentPtr commit, runtime::Timestamp committed);
  // Ends what is prepared here, in this ballot; what the log says of it then.
  runtime::Task<absl::StatusOr<Outcome>> LogDecision(GroupPtr group, paxos::Ballot ballot,
                                                     txn::Decide decide);
  runtime::Task<void> ResolveInherited(GroupPtr group, CommitmentPtr commit);
  // Those that have not reported. An error: somebody's vote is not known.
  runtime::Task<absl::Status> AskForVotes(CommitmentPtr commit);
  runtime::Task<absl::Status> AskForVote(CommitmentPtr commit, storage::GroupId participant);
  // Ends it in the log if it has no outcome there, and is not prepared; what the outcome is.
  runtime::Task<absl::StatusOr<Outcome>> LogAbort(GroupPtr group, TransactionId id, std::string why,
                                                  std::vector<storage::GroupId> participants);
  // The same, so that the participants hear of it at once; by the next leader, if this replica leads no more.
  runtime::Task<void> TellOfAbort(GroupPtr group, TransactionId id, std::string why,
                                  std::vector<storage::GroupId> participants);
  runtime::Task<void> HaveConcluded(TransactionId id, std::string why,
                                    std::vector<storage::GroupId> participants);
  // Where the time of one that has just committed went. `decided`: when nothing could stop it any more.
  void NoteTimes(runtime::Timestamp committed, runtime::MonotonicTime decided,
                 Commitment* commit) const;

  const ShardContext& context_;
  const storage::GroupId group_;
  Participant& participant_;
  runtime::TaskScope& scope_;
  // TX-COMMIT-WAIT, off in experiments only.
  const bool commit_waits_;
  OutcomeSender sender_;
  std::map<TransactionId, CommitmentPtr> commits_;
  bool trimming_ = false;
  bool closing_ = false;
};

}  // namespace txn

#endif  // TXN_LEADER_COORDINATOR_H_
