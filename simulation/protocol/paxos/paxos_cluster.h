// PaxosCluster: the nodes, groups and clients of a Paxos scenario. A run has four phases: check
// safety under faults, check liveness after healing, wait for the replicas to converge, and check
// the clients' history.
#ifndef SIMULATION_PROTOCOL_PAXOS_PAXOS_CLUSTER_H_
#define SIMULATION_PROTOCOL_PAXOS_PAXOS_CLUSTER_H_

#include <cstddef>
#include <memory>
#include <vector>

#include "paxos/host_options.h"
#include "runtime/simulated/universe.h"
#include "simulation/protocol/frame/cluster_frame.h"
#include "simulation/protocol/frame/nemesis.h"
#include "simulation/protocol/paxos/paxos_node.h"
#include "simulation/protocol/paxos/paxos_truth.h"
#include "simulation/protocol/paxos/paxos_watchers.h"
#include "simulation/protocol/paxos/register_client.h"

namespace simulation {

struct PaxosClusterOptions {
  int nodes = 3;
  int groups = 1;
  // Each group's initial voter count. The voters are on consecutive nodes, from a random one.
  int voters = 3;
  int client_nodes = 2;
  int clients_per_node = 3;
  // Whether a MembershipOperator runs, and whether it also makes random changes.
  bool changes_members = false;
  bool stirs = true;
  bool clocks_lie = false;
  // Whether the groups begin as TwoDataCentres(). A sixth node is for witnesses too.
  bool roles = false;
  // Whether the nodes will be slow. They then have the timers of a real node, and patient clients.
  bool slow = false;
  // Whether a host rests as soon as it has saved no entry for a moment.
  bool rests = false;
};

class PaxosCluster {
 public:
  // Picks all other settings at random. `universe` must outlive the cluster and run no event after
  // its destruction.
  PaxosCluster(simulated::Universe* universe, PaxosClusterOptions options);
  PaxosCluster(const PaxosCluster&) = delete;
  PaxosCluster& operator=(const PaxosCluster&) = delete;

  PaxosTruth& truth() { return truth_; }
  runtime::Duration lease() const { return node_options_.of_host.host.replica.lease; }

  // Injects `harms` for `length`, then heals them.
  void Chaos(std::vector<Harm> harms, runtime::Duration length);
  // Waits until every node is healthy and every group has its target membership.
  void Settle();
  // Requires that every node can write and read every group within three leases.
  void DemandLife();
  // Stalls a leader's disk once the replicas have converged. Requires that another node can write
  // and read every group within three leases (PX-STALL).
  void DemandLifeBesideAStalledDisk();
  // Stops the clients, and requires each group's replicas to become identical.
  void DemandEquality();
  // Checks that the clients' history is linearizable.
  void JudgeHistory();

 private:
  void DrawOptions();
  void AddGroups();
  void AddNodes();
  void AddClients();
  // Starts a write and a read of every group from `node`, counting successes in `*proved`. Returns
  // the count to expect.
  int BeginProofs(PaxosNode* node, runtime::NodeId id, int* proved);
  bool AllSettled() const;
  bool AllApplied() const;
  // Checks all replicas against the oracle. Returns whether each could be read completely.
  bool AllReadable();
  RegisterClientOptions ClientOptions(uint64_t id) const;
  // Returns the programs of the running nodes.
  std::vector<PaxosNode*> Programs() const;

  simulated::Universe& universe_;
  const PaxosClusterOptions options_;
  PaxosTruth truth_;
  PaxosWatchers watchers_;
  PaxosNodeOptions node_options_;
  std::vector<runtime::NodeId> nodes_;
  ClusterFrame frame_{&universe_};
  int64_t value_bytes_max_ = 100;
  bool calm_;  // When set, the operator makes no more random changes.
};

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_PAXOS_PAXOS_CLUSTER_H_
