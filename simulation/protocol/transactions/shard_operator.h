// ShardOperator: randomly splits, divides, merges, moves and hands over the shards that its node
// leads.
// After the chaos phase it only replaces missing replicas: those of a node that lost its log, or
// was down for too long when the shard was created.
#ifndef SIMULATION_PROTOCOL_TRANSACTIONS_SHARD_OPERATOR_H_
#define SIMULATION_PROTOCOL_TRANSACTIONS_SHARD_OPERATOR_H_

#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "paxos/group.h"
#include "runtime/base/time.h"
#include "runtime/simulated/universe.h"
#include "runtime/tasks/task.h"
#include "simulation/protocol/transactions/transaction_truth.h"
#include "txn/leader/reshaping.h"

namespace simulation {

class TransactionNode;

struct ShardOperatorOptions {
  std::vector<runtime::NodeId> nodes;  // The nodes that may have replicas.
  size_t shards_max = 10;
  runtime::Duration rest{std::chrono::milliseconds(500)};
  // If set, shards change only through Begin(), and a client writes to the moved keys at once.
  bool steered = false;
  // Whether a new member may be a witness or a read-only replica.
  bool roles = false;
};

class ShardOperator {
 public:
  // The pointer arguments must outlive this object.
  ShardOperator(simulated::Universe* universe, TransactionTruth* truth, TransactionNode* node,
                ShardOperatorOptions options)
      : universe_(*universe), truth_(*truth), node_(*node), options_(std::move(options)) {}

  // Runs until the node stops.
  runtime::Task<void> Run();

  enum class Change : uint8_t { kSplit, kMerge, kMove, kHandOver, kDivide, kJoin };
  // Starts a change of a shard that this node leads. kMerge takes in a neighbour, and kJoin
  // another shard.
  void Begin(Change change, std::shared_ptr<paxos::Group> group);
  std::vector<std::shared_ptr<paxos::Group>> Led() const;

 private:
  runtime::Task<void> Make(Change change, std::shared_ptr<paxos::Group> group);
  void KeysMoved(const storage::Key& from);
  runtime::Task<void> Stir(std::shared_ptr<paxos::Group> group);
  runtime::Task<void> Repair(std::shared_ptr<paxos::Group> group);
  runtime::Task<absl::Status> Split(std::shared_ptr<paxos::Group> group);
  // Adds or removes a boundary between two of the shard's ranges.
  runtime::Task<absl::Status> Divide(std::shared_ptr<paxos::Group> group);
  // Merges `left` with a shard that begins where a range of it ends, or else with one that does
  // not.
  // Their replicas must be on the same nodes.
  runtime::Task<absl::Status> Merge(std::shared_ptr<paxos::Group> left, bool elsewhere);
  runtime::Task<absl::Status> Move(std::shared_ptr<paxos::Group> group);
  // Adds a replica on `node`, if that has none, and makes it a voter unless it is read-only.
  // If `replaced` is set, the two become a pair.
  runtime::Task<absl::Status> Add(std::shared_ptr<paxos::Group> group, runtime::NodeId node,
                                  paxos::MemberRole role, paxos::ReplicaId replaced = {});
  // Removes one of the group's pair, if it has one. No other voter can change before that.
  runtime::Task<absl::Status> EndPair(std::shared_ptr<paxos::Group> group);
  // Repeats the last split order, however stale, to test SH-FENCE.
  runtime::Task<absl::Status> SplitAgain();
  // Whether the member's node is healthy but has no replica of the group.
  bool IsNowhere(storage::GroupId group, const paxos::Member& member) const;

  simulated::Universe& universe_;
  TransactionTruth& truth_;
  TransactionNode& node_;
  const ShardOperatorOptions options_;
  std::optional<std::pair<storage::GroupId, txn::SplitOrder>> last_split_;
};

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_TRANSACTIONS_SHARD_OPERATOR_H_
