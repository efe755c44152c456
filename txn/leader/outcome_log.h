// OutcomeLog: writes outcomes that nobody waits for into a group's log, at its leader (TX-2PC).
//
// Company:     an outcome costs as much to replicate as a commit, and mostly nobody needs it soon. So
//              outcomes gather until the next entry is proposed, at most `outcome_delay_max`, or until
//              somebody wants what they have locked. Then they go together, in one entry.
// Ends:        when the entry is applied here; its rows can be read.
// Place:       a part of Participant. It works in one lead at a time: an entry is bound to the ballot
//              in which its first outcome came.
// Concurrency: one loop.
#ifndef TXN_LEADER_OUTCOME_LOG_H_
#define TXN_LEADER_OUTCOME_LOG_H_

#include <memory>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "paxos/kernel/ballot.h"
#include "paxos/signal.h"
#include "runtime/task.h"
#include "runtime/task_scope.h"
#include "runtime/time.h"
#include "txn/calls/call_parts.h"
#include "txn/leader/shard_context.h"
#include "txn/shard/commands.h"

namespace txn {

class OutcomeLog {
 public:
  // Both outlive it. Its tasks run in `scope`.
  OutcomeLog(const ShardContext* context, runtime::TaskScope* scope)
      : context_(*context), scope_(*scope) {}

  // What this group coordinates, and has prepared.
  runtime::Task<absl::Status> Write(GroupPtr group, paxos::Ballot ballot, Decide decide);
  // What other groups have decided, without those that are known here.
  runtime::Task<absl::Status> Write(GroupPtr group, std::optional<paxos::Ballot> ballot,
                                    std::vector<Resolve> resolves);

  // The next entry is about to be proposed.
  void FlushWithNextEntry() { next_entry_.Raise(); }
  // Somebody wants keys that are being committed.
  void Hurry();

 private:
  struct Batch {
    std::optional<paxos::Ballot> ballot;
    OutcomeBatch outcomes;
    runtime::Event done;
    absl::Status status;
  };
  using BatchPtr = std::shared_ptr<Batch>;

  // The one that gathers now.
  BatchPtr Join(const GroupPtr& group, std::optional<paxos::Ballot> ballot);
  runtime::Task<void> Run(GroupPtr group, BatchPtr batch);
  runtime::Task<absl::Status> WaitForNextEntry();
  runtime::Task<absl::Status> Propose(GroupPtr group, BatchPtr batch);

  const ShardContext& context_;
  runtime::TaskScope& scope_;
  BatchPtr gathering_;
  paxos::Signal next_entry_;
  runtime::MonotonicTime hurry_until_ = runtime::MonotonicTime::Min();
};

}  // namespace txn

#endif  // TXN_LEADER_OUTCOME_LOG_H_
