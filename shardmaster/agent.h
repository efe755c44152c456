// ShardAgent: tells the shard master what this node leads, and carries out its orders there (SH-FENCE).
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

  // Begins to answer. The host, and the shards, which are its, are there until Close() has ended.
  void Start(paxos::Host* host, txn::ShardServer* shards);
  runtime::Task<void> Close();

 private:
  runtime::Task<absl::StatusOr<isochron::server::LeadsReply>> Leads();
  runtime::Task<absl::StatusOr<isochron::server::ChangeReply>> Change(
      isochron::server::ChangeRequest request);

  runtime::World& world_;
  paxos::Host* host_ = nullptr;
  txn::ShardServer* shards_ = nullptr;
  ShardGauge gauge_;
  std::vector<runtime::Network::Registration> answering_;
};

}  // namespace shardmaster

#endif  // SHARDMASTER_AGENT_H_
