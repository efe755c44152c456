// ShardAgent: reports the shards that this node leads to the shard master, and executes the
// master's orders for them (SH-FENCE).
//
// Place:       one per node, on its loop.
#ifndef SHARDMASTER_AGENT_H_
#define SHARDMASTER_AGENT_H_

#include <vector>

#include "absl/status/statusor.h"
#include "paxos/host.h"
#include "runtime/network.h"
#include "runtime/task.h"
#include "shardmaster/gauge.h"
#include "txn/leader/shard_server.h"

namespace isochron::server {
class ChangeReply;
class ChangeRequest;
class LeadsReply;
}  // namespace isochron::server

namespace shardmaster {

class ShardAgent {
 public:
  explicit ShardAgent(runtime::World* world) : world_(*world), gauge_(world) {}

  // Starts serving requests. The arguments must stay alive until Close() completes.
  void Start(paxos::Host* host, txn::ShardServer* shards, const truetime::TrueTime* truetime);
  runtime::Task<void> Close();

 private:
  runtime::Task<absl::StatusOr<isochron::server::LeadsReply>> Leads();
  runtime::Task<absl::StatusOr<isochron::server::ChangeReply>> Change(
      isochron::server::ChangeRequest request);

  runtime::World& world_;
  paxos::Host* host_ = nullptr;
  txn::ShardServer* shards_ = nullptr;
  const truetime::TrueTime* truetime_ = nullptr;
  ShardGauge gauge_;
  std::vector<runtime::Network::Registration> answering_;
};

}  // namespace shardmaster

#endif  // SHARDMASTER_AGENT_H_
