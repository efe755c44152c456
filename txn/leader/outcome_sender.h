// OutcomeSender: delivers a coordinator's outcomes to the participants (TX-2PC).
//
// Place:       part of each replica's Shard, active while the replica leads. The log records which
//              outcomes are undelivered, and a new leader resends them all.
// Batches:     a message carries the outcomes queued for its participant. Several messages may be
//              in flight, so releasing locks does not wait for an earlier message. At the limit,
//              outcomes queue up.
// Cleanup:     the coordinator calls TakeDelivered() and logs a Forget for those transactions.
// Concurrency: one loop.
#ifndef TXN_LEADER_OUTCOME_SENDER_H_
#define TXN_LEADER_OUTCOME_SENDER_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "storage/ids.h"
#include "txn/kernel/outcomes.h"
#include "txn/leader/shard_context.h"
#include "txn/service.pb.h"

namespace txn {

class OutcomeSender {
 public:
  // The arguments must outlive this object. Its tasks run in `scope`.
  OutcomeSender(const ShardContext* context, runtime::TaskScope* scope)
      : context_(*context), scope_(*scope) {}

  // Clears all state when the replica becomes leader.
  void Begin() { End(); }
  void End();
  // Queues an outcome. Call it once per transaction and ballot.
  void Add(const TransactionId& id, const Outcome& outcome,
           const std::vector<storage::GroupId>& participants);
  // Removes and returns the transactions whose outcome has reached all participants.
  std::vector<TransactionId> TakeDelivered() { return std::exchange(delivered_, {}); }
  // Undoes TakeDelivered() for transactions whose Forget was not logged.
  void GiveBack(std::vector<TransactionId> delivered);

  // The number of outcomes not yet fully delivered.
  size_t size() const { return missing_.size(); }

 private:
  // The send queue for one participant.
  struct Queue {
    std::deque<std::pair<TransactionId, Outcome>> outcomes;  // Outcomes not yet sent.
    size_t messages = 0;                                     // Messages in flight.
    bool taking = false;                                     // A sender is about to dequeue.
  };

  runtime::Task<void> Send(storage::GroupId participant, uint64_t lead);
  isochron::txn::ResolveRequest Take(storage::GroupId participant);
  void Delivered(storage::GroupId participant, const isochron::txn::ResolveRequest& request);

  const ShardContext& context_;
  runtime::TaskScope& scope_;
  uint64_t lead_ = 0;  // Counts leadership changes, so that stale send tasks stop.
  std::map<storage::GroupId, Queue> queues_;
  std::map<TransactionId, std::set<storage::GroupId>> missing_;
  std::vector<TransactionId> delivered_;
};

}  // namespace txn

#endif  // TXN_LEADER_OUTCOME_SENDER_H_
