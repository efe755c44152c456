// ShardOperator: who splits and merges shards, moves their replicas and gives their leads to others, for the sake of it, on
// each node for those that it leads. In calm it only replaces replicas that are nowhere: of a node that lost its log,
// or that was away for too long when their shard began.
#ifndef SIMULATION_SHARD_OPERATOR_H_
#define SIMULATION_SHARD_OPERATOR_H_

#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "paxos/group.h"
#include "runtime/simulated/universe.h"
#include "runtime/task.h"
#include "runtime/time.h"
#include "simulation/transaction_truth.h"
#include "txn/leader/reshaping.h"

namespace simulation {

class TransactionNode;

struct ShardOperatorOptions {
  std::vector<runtime::NodeId> nodes;  // That may have replicas.
  size_t shards_max = 10;
  runtime::Duration rest{std::chrono::milliseconds(500)};
};

class ShardOperator {
 public:
  // All outlive it.
  ShardOperator(simulated::Universe* universe, TransactionTruth* truth, TransactionNode* node,
                ShardOperatorOptions options)
      : universe_(*universe), truth_(*truth), node_(*node), options_(std::move(options)) {}

  // Until the node stops.
  runtime::Task<void> Run();

 private:
  runtime::Task<void> Stir(std::shared_ptr<paxos::Group> group);
  runtime::Task<void> Repair(std::shared_ptr<paxos::Group> group);
  runtime::Task<absl::Status> Split(std::shared_ptr<paxos::Group> group);
  // With its right neighbour, if that has its replicas on the same nodes.
  runtime::Task<absl::Status> Merge(std::shared_ptr<paxos::Group> left);
  runtime::Task<absl::Status> Move(std::shared_ptr<paxos::Group> group);
  // Adds a replica on `node`, if that has none, and makes it a voter.
  runtime::Task<absl::Status> Add(std::shared_ptr<paxos::Group> group, runtime::NodeId node);
  // Gives the last order to split once more, however long ago that was (SH-FENCE).
  runtime::Task<absl::Status> SplitAgain();
  std::vector<std::shared_ptr<paxos::Group>> Led() const;
  // Whether a member's node is well and has no replica of the group.
  bool IsNowhere(storage::GroupId group, const paxos::Member& member) const;

  simulated::Universe& universe_;
  TransactionTruth& truth_;
  TransactionNode& node_;
  const ShardOperatorOptions options_;
  std::optional<std::pair<storage::GroupId, txn::SplitOrder>> last_split_;
};

}  // namespace simulation

#endif  // SIMULATION_SHARD_OPERATOR_H_
