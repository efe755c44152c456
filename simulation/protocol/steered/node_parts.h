// Finds the parts of a simulated node, whether it runs a HostNode or a ServerNode.
#ifndef SIMULATION_PROTOCOL_STEERED_NODE_PARTS_H_
#define SIMULATION_PROTOCOL_STEERED_NODE_PARTS_H_

#include <memory>
#include <vector>

#include "paxos/group.h"
#include "simulation/nodes/servers/server_node.h"
#include "simulation/protocol/frame/host_node.h"

namespace simulation {

// Returns null while the node is down.
inline truetime::TrueTime* TrueTimeOf(const simulated::NodeWorld& node) {
  if (const ServerNode* const server = FindServerNode(node)) {
    return server->node() == nullptr ? nullptr : &server->node()->truetime();
  }
  return node.program() == nullptr ? nullptr : &static_cast<HostNode*>(node.program())->truetime();
}

inline std::vector<std::shared_ptr<paxos::Group>> GroupsOf(const simulated::NodeWorld& node) {
  const auto* const program = static_cast<const HostProgram*>(node.program());
  if (program == nullptr || program->host() == nullptr) return {};
  return program->host()->groups();
}

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_STEERED_NODE_PARTS_H_
