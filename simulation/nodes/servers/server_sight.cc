// What the lock invariants see of a complete node. They look after every event, so this file is
// optimised, and server_node.cc is not.
#include "simulation/nodes/servers/server_node.h"
#include "sql/engine/frame/shared/loop_shared.h"

namespace simulation {

NodeHosts ServerNode::Sight() const {
  server::Node* const server = node() != nullptr ? node() : stopping();
  if (server == nullptr || founding_.is_second) return {};
  NodeHosts sight{.gateways = {&server->gateway().core()}};
  for (cluster::ShardLoop* const loop : server->loops().all()) {
    if (loop->host() != nullptr) sight.hosts.push_back({loop->host(), &loop->shards()});
  }
  if (node() == nullptr) return sight;  // Its sessions' gateways are being closed.
  for (sql::Database* const database : server->front().session_databases()) {
    const txn::GatewayCore* const gateway = &database->core().gateway().core();
    if (gateway != sight.gateways.front()) sight.gateways.push_back(gateway);
  }
  return sight;
}

}  // namespace simulation
