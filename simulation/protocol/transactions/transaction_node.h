// TransactionNode: a simulated node with shards, a gateway and local clients. A crash destroys the
// clients and leaves the outcomes of their transactions unknown.
#ifndef SIMULATION_PROTOCOL_TRANSACTIONS_TRANSACTION_NODE_H_
#define SIMULATION_PROTOCOL_TRANSACTIONS_TRANSACTION_NODE_H_

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cluster/directory/shard_directory.h"
#include "runtime/simulated/universe.h"
#include "simulation/protocol/frame/host_node.h"
#include "simulation/protocol/transactions/shard_operator.h"
#include "simulation/protocol/transactions/transaction_client.h"
#include "simulation/protocol/transactions/transaction_truth.h"
#include "txn/gateway/gateway.h"
#include "txn/leader/shard_server.h"
#include "txn/shard/shard_machine.h"

namespace simulation {

struct TransactionNodeOptions {
  HostNodeOptions of_host;
  txn::ShardServerOptions shards;
  txn::GatewayOptions gateway;
  int clients = 3;
  TransactionClientOptions client;
  // If set, shards split, merge and move. Otherwise all nodes use a static shard map.
  std::optional<ShardOperatorOptions> reshaping;
  // The keys that gateways read without locks, and whether their leaders promise safe time ahead
  // (TX-LOCAL-READS). Without those promises, the reads are only slower.
  storage::KeyRange local_reads = {"-", "-"};  // No keys.
  bool promises_ahead = false;
  bool distant = false;  // The gateways take all other nodes for those of other regions.
  // Until about this true time, the nodes are at level 2. They learn of the finalize one by one.
  runtime::Timestamp finalized_at = runtime::Timestamp::Min();
};

class TransactionNode final : public HostNode {
 public:
  // The pointer arguments must outlive this object.
  TransactionNode(simulated::Universe* universe, simulated::NodeWorld* world,
                  TransactionTruth* truth, TransactionNodeOptions options);
  ~TransactionNode() override { DropHost(); }

  txn::Gateway& gateway() { return gateway_; }
  txn::ShardServer& shards() { return shards_; }
  // This node's directory. Available only with `reshaping`.
  const cluster::Directory& known() const { return directory_->known(); }
  // Creates an extra client for the scenario's own checks. Use it on the node's loop.
  workload::WorkloadClient NewClient();
  // Available only with `reshaping`.
  ShardOperator& shard_operator() { return *operator_; }
  // Has an extra client write at once to the keys from `key` on.
  runtime::Task<void> WriteFrom(storage::Key key);
  // The number of clients with an operation in progress.
  size_t busy() const;
  // Returns null if the group has no replica on this node.
  const txn::ShardMachine* FindMachine(storage::GroupId group) const;
  // Describes the unfinished transactions on this node's shards, or returns "".
  std::string PendingWork();
  std::string Describe() override { return HostNode::Describe() + PendingWork(); }

 private:
  paxos::StateMachineFactory Factory() override;
  void Opened() override { shards_.SetHost(host()); }
  void Closing() override { shards_.SetHost(nullptr); }
  void LostLog(const absl::Status& why) override;

  txn::ShardMap* map();
  txn::ShardServerOptions WithNews(txn::ShardServerOptions options);
  cluster::Directory Founding() const;
  void Tell(storage::GroupId group);
  runtime::Task<void> TellAll();
  runtime::Task<void> LearnOfFinalize(runtime::Duration after);

  TransactionTruth& truth_;
  const workload::ClientTiming timing_;
  size_t extra_clients_ = 0;
  txn::StaticShardMap map_;
  std::optional<cluster::ShardDirectory> directory_;  // Replaces `map_` if shards can change.
  txn::ShardServer shards_;
  txn::Gateway gateway_;
  std::vector<std::unique_ptr<TransactionClient>> clients_;
  std::optional<ShardOperator> operator_;
};

// Returns null if the node is down or runs a different program.
TransactionNode* FindTransactionNode(const simulated::NodeWorld& node);

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_TRANSACTIONS_TRANSACTION_NODE_H_
