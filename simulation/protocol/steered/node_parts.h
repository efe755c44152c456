// Finds the parts of a simulated node, whether it runs a HostNode or a ServerNode.
#ifndef SIMULATION_PROTOCOL_STEERED_NODE_PARTS_H_
#define SIMULATION_PROTOCOL_STEERED_NODE_PARTS_H_

#include <memory>
#include <vector>

#include "paxos/group.h"
#include "simulation/protocol/frame/host_program.h"

namespace simulation {

// Returns null while the node is down.
inline truetime::TrueTime* TrueTimeOf(const simulated::NodeWorld& node) {
  auto* const program = static_cast<HostProgram*>(node.program());
  return program == nullptr ? nullptr : program->FindTrueTime();
}

inline std::vector<std::shared_ptr<paxos::Group>> GroupsOf(const simulated::NodeWorld& node) {
  const auto* const program = static_cast<const HostProgram*>(node.program());
  if (program == nullptr || program->host() == nullptr) return {};
  return program->host()->groups();
}

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_STEERED_NODE_PARTS_H_
