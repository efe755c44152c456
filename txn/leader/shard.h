// Shard: what one replica of a shard's group does for transactions, beside its state machine: the
// participant and the coordinator, and what they hear of the group.
//
// Place:       made with the group's ShardMachine, which tells it what happens; owned by the
//              ShardServer, which hands it what is asked for.
// Ends:        Stop() ends its work; idle() says when nothing is left of it.
// Concurrency: one loop.
#ifndef TXN_LEADER_SHARD_H_
#define TXN_LEADER_SHARD_H_

#include <memory>

#include "runtime/event.h"
#include "runtime/task.h"
#include "runtime/task_scope.h"
#include "txn/leader/coordinator.h"
#include "txn/leader/participant.h"
#include "txn/leader/reshaping.h"
#include "txn/leader/shard_context.h"
#include "txn/service.pb.h"
#include "txn/shard/shard_machine.h"

namespace txn {

class Shard final : public ShardListener {
 public:
  // `context` outlives it.
  Shard(const ShardContext* context, storage::GroupId group);

  // Whose listener it is; before anything happens to it.
  void SetMachine(ShardMachine* machine) { machine_ = machine; }
  void Stop() { scope_.Cancel(); }
  runtime::Task<void> Join() { co_await scope_.Close(); }
  bool idle() const { return scope_.size() == 0; }

  Participant& participant() { return participant_; }
  Coordinator& coordinator() { return coordinator_; }
  // What is to be done now and then.
  void RunPeriodicWork(const GroupPtr& group);
  // Applies outcomes of other coordinators; ends when all can be read.
  runtime::Task<absl::Status> Resolve(GroupPtr group, isochron::txn::ResolveRequest request);

  // At the leader: gives a part of the keys to a new shard, and ends when that begins.
  runtime::Task<absl::Status> Split(GroupPtr group, SplitOrder order);
  // At the leader: takes all keys of the right neighbour (SH-MERGE); and the other side of that. shard_merging.cc
  runtime::Task<absl::Status> Merge(GroupPtr group, MergeOrder order);
  runtime::Task<absl::StatusOr<isochron::txn::OfferReply>> Offer(
      GroupPtr group, isochron::txn::OfferRequest request);

  // ShardListener.
  void Prepared(const PreparedTransaction&) override {}
  void HasEnded(const Ended& ended) override;
  void LeadershipGained(paxos::Ballot ballot) override;
  void LeadershipLost(paxos::Ballot ballot) override;
  void RangeChanged(const ShardDescriptor& descriptor) override;

 private:
  // One that is being carried out.
  struct Order {
    absl::Status result;
    runtime::Event done;
  };
  struct Offered;
  runtime::Task<void> RunSplit(GroupPtr group, SplitOrder order, std::shared_ptr<Order> state);
  runtime::Task<absl::Status> LogSplit(GroupPtr group, paxos::Ballot ballot, SplitOrder order);
  runtime::Task<void> RunMerge(GroupPtr group, MergeOrder order, std::shared_ptr<Order> state);
  runtime::Task<absl::Status> OfferAndMerge(GroupPtr group, MergeOrder order);
  runtime::Task<absl::Status> LogMerge(GroupPtr group, MergeOrder order, TransactionId id,
                                       isochron::txn::OfferReply offer);
  runtime::Task<void> RunOffer(GroupPtr group, isochron::txn::OfferRequest request,
                               std::shared_ptr<Offered> state);
  runtime::Task<absl::StatusOr<isochron::txn::OfferReply>> LogOffer(
      GroupPtr group, isochron::txn::OfferRequest request);
  runtime::Task<absl::StatusOr<paxos::Proposed>> LockAndPropose(GroupPtr group,
                                                                paxos::Ballot ballot,
                                                                txn::Offer offer);

  const ShardContext& context_;
  runtime::TaskScope scope_;
  Participant participant_;
  Coordinator coordinator_;
  ShardMachine* machine_ = nullptr;  // Good within its calls.
};

}  // namespace txn

#endif  // TXN_LEADER_SHARD_H_
