// OutcomeLog: batches transaction outcomes into a group's log at its leader (TX-2PC).
//
// Batching:    an outcome costs as much to replicate as a commit, but is rarely urgent. Outcomes
//              accumulate until another entry is proposed, `outcome_delay_max` passes, or a request
//              needs their locked keys. They are then proposed in as few entries as possible.
//              After half of that delay, an entry of another shard on this loop suffices, because
//              the two share a sync.
// Holding:     commits that have freed their locks need only their slot (TX-EARLY-RELEASE). Their
//              entry is held back for the next one, which is usually that of the next holder.
// Completion:  Write() returns when its entries are applied here and their rows are readable.
// Place:       part of Participant. A batch is bound to the ballot of its first outcome.
// Concurrency: one loop.
#ifndef TXN_LEADER_OUTCOME_LOG_H_
#define TXN_LEADER_OUTCOME_LOG_H_

#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "paxos/kernel/ballot.h"
#include "paxos/signal.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "txn/calls/call_parts.h"
#include "txn/leader/shard_context.h"
#include "txn/shard/commands.h"

namespace txn {

class OutcomeLog {
 public:
  // Called with each commit and its timestamp, once its entry has a slot. Returns whether the
  // commit has freed its locks.
  using CommitProposed = std::function<bool(const GroupPtr&, const TransactionId&, Timestamp)>;

  // The pointers must outlive this object. Its tasks run in `scope`.
  OutcomeLog(const ShardContext* context, runtime::TaskScope* scope, CommitProposed proposed)
      : context_(*context), scope_(*scope), commit_proposed_(std::move(proposed)) {}

  // Logs the outcome of a prepared transaction that this group coordinates. The outcome joins its
  // batch before this returns.
  runtime::Task<absl::Status> Write(GroupPtr group, paxos::Ballot ballot, Decide decide);
  // Logs outcomes from other coordinators. The caller omits those already known here.
  runtime::Task<absl::Status> Write(GroupPtr group, std::optional<paxos::Ballot> ballot,
                                    std::vector<Resolve> resolves);

  // Flushes the batch because another entry is about to be proposed.
  void FlushWithNextEntry();
  // Flushes without delay because a request needs keys that are being committed.
  void Hurry();

 private:
  struct Batch {
    std::optional<paxos::Ballot> ballot;
    OutcomeBatch outcomes;
    runtime::Event done;
    absl::Status status;
  };
  using BatchPtr = std::shared_ptr<Batch>;

  // Returns the open batch, and starts one if necessary.
  BatchPtr Join(const GroupPtr& group, std::optional<paxos::Ballot> ballot);
  static runtime::Task<absl::Status> AwaitApplied(BatchPtr batch);
  runtime::Task<void> Run(GroupPtr group, BatchPtr batch);
  runtime::Task<absl::Status> WaitForNextEntry();
  runtime::Task<absl::Status> Propose(GroupPtr group, BatchPtr batch);

  const ShardContext& context_;
  runtime::TaskScope& scope_;
  const CommitProposed commit_proposed_;
  BatchPtr gathering_;
  paxos::Signal next_entry_;
  runtime::MonotonicTime hurry_until_ = runtime::MonotonicTime::Min();
};

}  // namespace txn

#endif  // TXN_LEADER_OUTCOME_LOG_H_
