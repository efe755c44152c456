// PaxosNode: a simulated node with replicas of register groups and a service for clients. If it
// loses its log, its replicas are replaced.
#ifndef SIMULATION_PROTOCOL_PAXOS_PAXOS_NODE_H_
#define SIMULATION_PROTOCOL_PAXOS_PAXOS_NODE_H_

#include <map>
#include <utility>

#include "runtime/simulated/universe.h"
#include "simulation/protocol/frame/host_node.h"
#include "simulation/protocol/frame/tapped_world.h"
#include "simulation/protocol/paxos/paxos_truth.h"
#include "simulation/protocol/paxos/register_service.h"

namespace simulation {

struct PaxosNodeOptions {
  HostNodeOptions of_host;
  // The mean interval between checks of all stored data; exponentially distributed.
  runtime::Duration scrub_every{std::chrono::seconds(3)};
};

class PaxosNode final : public HostNode {
 public:
  // The pointer arguments must outlive this object.
  PaxosNode(simulated::Universe* universe, simulated::NodeWorld* world, PaxosTruth* truth,
            PaxosNodeOptions options);
  ~PaxosNode() override { DropHost(); }

  // Scrub() checks the replicas' data against the oracle, and copies it to `contents` unless that
  // is null. It skips replicas that currently have no state.
  using Contents = std::map<std::pair<storage::GroupId, runtime::NodeId>, GroupContents>;
  runtime::Task<void> Scrub(Contents* contents);

 private:
  paxos::StateMachineFactory Factory() override;
  // Checks that all expected replicas were recovered, with their promises, votes and entries.
  void Opened() override;
  void LostLog(const absl::Status& why) override;
  runtime::Task<void> ScrubNowAndThen();
  runtime::Task<void> ScrubGroup(storage::GroupId group, Contents* contents);

  PaxosTruth& truth_;
  const PaxosNodeOptions options_;
  TappedWorld tapped_;
  RegisterService service_;
};

// Returns null if the node is down or runs a different program.
PaxosNode* FindPaxosNode(const simulated::NodeWorld& node);

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_PAXOS_PAXOS_NODE_H_
