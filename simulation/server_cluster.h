// ServerCluster: whole nodes, from clock to SQL (server_node.h), through chaos, life and rest. What its clients do,
// and what has to come of it, is the scenario's.
//
//   ServerCluster cluster(universe);
//   cluster.Open();
//   cluster.Begin(bank.Work(1h));
//   cluster.Chaos(harms, 20s);
//   cluster.Settle();
//   bank.Stop();
//   cluster.DemandEnd("a client waits for an answer");
#ifndef SIMULATION_SERVER_CLUSTER_H_
#define SIMULATION_SERVER_CLUSTER_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "runtime/simulated/universe.h"
#include "runtime/task.h"
#include "simulation/cluster_frame.h"
#include "simulation/nemesis.h"
#include "simulation/server_node.h"

namespace simulation {

class ServerCluster {
 public:
  // How the shard master is to be.
  enum class Master : uint8_t {
    kUsual,
    kRestless,  // It looks often, and finds small shards too large.
  };
  enum class Copies : uint8_t {
    kDrawn,
    kEverywhere,  // Every node has a replica of every shard, and keeps as much log as real nodes do.
  };
  // Draws how many nodes and shards there are, how far apart, and with which settings. `universe` outlives it, and runs
  // no event after it.
  explicit ServerCluster(simulated::Universe* universe, Master master = Master::kUsual,
                         Copies copies = Copies::kDrawn);
  ServerCluster(const ServerCluster&) = delete;
  ServerCluster& operator=(const ServerCluster&) = delete;

  int nodes() const { return static_cast<int>(founding_.plan.nodes.size()); }
  // Until every node serves.
  void Open();
  // Runs what clients do, on the universe's loop. Its error is a violation: UNAVAILABLE of liveness, any other
  // one of what SQL promises.
  void Begin(runtime::Task<absl::Status> work);
  // All that was begun ends within a few leases; otherwise `what` is what is wrong.
  void DemandEnd(absl::string_view what);
  // Lets `harms` reign for `length`, and heals.
  void Chaos(std::vector<Harm> harms, runtime::Duration length);
  // Until every node has its clock, its log and its store.
  void Settle();
  // When the clients have stopped, all locks become free and nothing stays prepared.
  void DemandRest();

  // Node `old` loses its disk, and a node with the next number starts at its address. That node
  // must never answer for `old` (SH-ADDRESSEE). Once per run.
  void ReplaceDisk(runtime::NodeId old);
  // Every shard soon has all its voters on nodes that still exist.
  void DemandFullStrength();
  // All nodes crash. Only node 1 keeps its disk, and is recovered as a new cluster (SH-RECOVER).
  void LoseMajority();

 private:
  void AddNode(runtime::NodeId id);
  bool AtFullStrength() const;
  void DrawOptions(Master master);
  runtime::Task<void> Judge(runtime::Task<absl::Status> work);
  std::string PendingWork() const;

  simulated::Universe& universe_;
  ServerFounding founding_;
  server::NodeOptions node_options_;
  ClusterFrame frame_{&universe_};
  int under_way_ = 0;
};

}  // namespace simulation

#endif  // SIMULATION_SERVER_CLUSTER_H_
