// Shard: holds one replica's participant and coordinator, and forwards the state machine's events
// to them.
//
// Place:       created with the group's ShardMachine, as its listener. The ShardServer owns it and
//              routes requests to it.
// Shutdown:    Stop() cancels its tasks, and idle() is true once they have finished.
// Concurrency: one loop.
#ifndef TXN_LEADER_SHARD_H_
#define TXN_LEADER_SHARD_H_

#include <memory>

#include "runtime/tasks/event.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "txn/leader/coordinator.h"
#include "txn/leader/participant.h"
#include "txn/leader/reshaping.h"
#include "txn/leader/shard_context.h"
#include "txn/leader/stager.h"
#include "txn/service.pb.h"
#include "txn/shard/shard_machine.h"

namespace txn {

class Shard final : public ShardListener {
 public:
  // `context` must outlive the shard.
  Shard(const ShardContext* context, storage::GroupId group);

  // Sets the machine that this shard listens to. Call it before the first event.
  void SetMachine(ShardMachine* machine) { machine_ = machine; }
  void Stop() { scope_.Cancel(); }
  runtime::Task<void> Join() { co_await scope_.Close(); }
  bool idle() const { return scope_.size() == 0; }

  Participant& participant() { return participant_; }
  Coordinator& coordinator() { return coordinator_; }
  Stager& stager() { return stager_; }
  void RunPeriodicWork(const GroupPtr& group);
  // Logs outcomes from other coordinators. Returns when all are applied.
  runtime::Task<absl::Status> Resolve(GroupPtr group, isochron::txn::ResolveRequest request);

  // Leader only: moves part of the keys to a new shard. Returns when the split is applied.
  runtime::Task<absl::Status> Split(GroupPtr group, SplitOrder order);
  // Leader only: adds or removes a boundary between two of the shard's ranges (SH-RANGES).
  static runtime::Task<absl::Status> Divide(GroupPtr group, txn::Divide order);
  // Leader only: Merge() takes over the right shard's keys, and Offer() is that shard's side
  // of the protocol (SH-MERGE). See merge_protocol.cc.
  runtime::Task<absl::Status> Merge(GroupPtr group, MergeOrder order);
  runtime::Task<absl::StatusOr<isochron::txn::OfferReply>> Offer(
      GroupPtr group, isochron::txn::OfferRequest request);
  // Leader only: deletes those of the keys that the shard has, and returns them when that is
  // applied (TX-DROP). See range_deletion.cc.
  runtime::Task<absl::StatusOr<KeySet>> DeleteRange(GroupPtr group, KeySet keys);

  // Implements the ShardListener interface.
  void Prepared(const PreparedTransaction&) override {}
  void HasEnded(const Ended& ended) override;
  void HasInstalled(const TransactionId& id) override { participant_.HasInstalled(id); }
  Timestamp GuardNeeded() const override {
    return participant_.ballot() ? participant_.GuardedIn({}) : Timestamp::Max();
  }
  bool PrepareHandOver() override { return participant_.StopPromising({}); }
  std::string Bequeath() override { return participant_.Bequeath(); }
  void Inherit(const std::string& bequest) override {
    participant_.Inherit(bequest, machine_->descriptor());
  }
  void LeadershipGained(paxos::Ballot ballot) override;
  void LeadershipLost(paxos::Ballot ballot) override;
  void RangeChanged(const ShardDescriptor& descriptor) override;

 private:
  // A split, merge or deletion in progress.
  struct Order {
    absl::Status result;
    runtime::Event done;
  };
  struct Offered;
  runtime::Task<void> RunSplit(GroupPtr group, SplitOrder order, std::shared_ptr<Order> state);
  runtime::Task<absl::Status> LogSplit(GroupPtr group, paxos::Ballot ballot, SplitOrder order,
                                       std::string locks);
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
  runtime::Task<void> RunDeletion(GroupPtr group, txn::DeleteRange command,
                                  std::shared_ptr<Order> state);
  runtime::Task<absl::Status> LogDeletion(GroupPtr group, paxos::Ballot ballot, Attempt attempt,
                                          txn::DeleteRange command);

  const ShardContext& context_;
  runtime::TaskScope scope_;
  Participant participant_;
  Coordinator coordinator_;
  Stager stager_;
  ShardMachine* machine_ = nullptr;  // Valid only during the machine's callbacks.
};

}  // namespace txn

#endif  // TXN_LEADER_SHARD_H_
