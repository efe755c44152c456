// ShardAgent: reports the shards that this node leads to the shard master, and executes the
// master's orders for them (SH-FENCE).
//
// Place:       one per node, on loop 0.
#ifndef SHARDMASTER_AGENT_H_
#define SHARDMASTER_AGENT_H_

#include <array>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "paxos/host.h"
#include "runtime/tasks/task.h"
#include "runtime/world/network.h"
#include "shardmaster/gauge.h"
#include "shardmaster/loop_changer.h"
#include "txn/leader/shard_server.h"

namespace isochron::server {
class ChangeReply;
class ChangeRequest;
class LeadsReply;
}  // namespace isochron::server

namespace shardmaster {

class ShardAgent {
 public:
  // The arguments must outlive this object.
  ShardAgent(runtime::World* world, const truetime::TrueTime* truetime, cluster::ShardLoops* loops)
      : world_(*world), truetime_(*truetime), loops_(*loops), changer_(world, loops) {}

  // Starts serving requests. The loops must stay open until Close() completes.
  void Start();
  runtime::Task<void> Close();

 private:
  // These three run on `loop`.
  ShardGauge& GaugeOf(cluster::ShardLoop* loop);
  runtime::Task<bool> CloseGauge(cluster::ShardLoop* loop);
  runtime::Task<isochron::server::LeadsReply> LeadsOf(cluster::ShardLoop* loop,
                                                      std::vector<storage::GroupId> sampled);

  // Returns an encoded LeadsReply.
  runtime::Task<absl::StatusOr<std::string>> Leads(std::string encoded);
  runtime::Task<absl::StatusOr<isochron::server::ChangeReply>> Change(
      isochron::server::ChangeRequest request);

  runtime::World& world_;
  const truetime::TrueTime& truetime_;
  cluster::ShardLoops& loops_;
  LoopChanger changer_;
  // Each is made, used and destroyed on its shard loop.
  std::array<std::unique_ptr<ShardGauge>, runtime::kHostsMax> gauges_;
  std::vector<runtime::Network::Registration> answering_;
};

}  // namespace shardmaster

#endif  // SHARDMASTER_AGENT_H_
