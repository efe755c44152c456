// ServerCluster: a simulated cluster of complete nodes (server_node.h), with phases for faults,
// healing and liveness checks. The scenario supplies the clients and checks their results.
//
//   ServerCluster cluster(universe);
//   cluster.Open();
//   cluster.Begin(bank.Work(1h));
//   cluster.Chaos(harms, 20s);
//   cluster.Settle();
//   bank.Stop();
//   cluster.DemandEnd("a client waits for an answer");
#ifndef SIMULATION_NODES_SERVERS_SERVER_CLUSTER_H_
#define SIMULATION_NODES_SERVERS_SERVER_CLUSTER_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "runtime/simulated/universe.h"
#include "runtime/tasks/task.h"
#include "simulation/nodes/servers/server_node.h"
#include "simulation/protocol/frame/cluster_frame.h"
#include "simulation/protocol/frame/nemesis.h"
#include "simulation/protocol/transactions/lock_watcher.h"

namespace simulation {

class ServerCluster {
 public:
  // The shard master's settings.
  enum class Master : uint8_t {
    kUsual,
    kRestless,  // Frequent rounds and tiny shard size limits.
  };
  enum class Copies : uint8_t {
    kDrawn,
    // Every node has a replica of every shard, and keeps as much log as real nodes do.
    kEverywhere,
  };
  // Picks the node count, shard count, network delay and settings at random. `universe` must
  // outlive the cluster and run no event after its destruction. Node 3 has only one event loop for
  // shards, and the others have `shard_loops`.
  explicit ServerCluster(simulated::Universe* universe, Master master = Master::kUsual,
                         Copies copies = Copies::kDrawn, int shard_loops = 1);
  ServerCluster(const ServerCluster&) = delete;
  ServerCluster& operator=(const ServerCluster&) = delete;

  int nodes() const { return static_cast<int>(founding_.plan.nodes.size()); }
  // The drawn settings, which a scenario may change before Open().
  server::NodeOptions& node_options() { return node_options_; }
  ServerFounding& founding() { return founding_; }
  LockWatcher& locks() { return locks_; }
  // Sets the mean delay of a message, unless the run was given a delay or regions.
  void SetDistance(runtime::Duration drawn);
  // Waits until every node is serving.
  void Open();
  // Starts client work on the universe's loop. If it fails, UNAVAILABLE counts as a liveness
  // violation, and any other error as a violation of SQL's guarantees.
  void Begin(runtime::Task<absl::Status> work);
  // Begins work that runs `step` with a pause after each run, until StopRepeating().
  void Repeat(std::function<runtime::Task<void>()> step, runtime::Duration pause);
  void StopRepeating() { repeating_ = false; }
  // Requires that `done` holds within `limit`, and that the clients never stand still until then
  // (standstill_watcher.h). No fault may be left. `what` is the failure message.
  void Demand(const std::function<bool()>& done, runtime::Duration limit, absl::string_view what);
  // The same for the end of all work that Begin() has started. It gets `extra` more time.
  void DemandEnd(absl::string_view what, runtime::Duration extra = {});
  // How long the copy of a replica may take in this run.
  runtime::Duration LongestCopy() const;
  // Injects `harms` for `length`, then heals them.
  void Chaos(std::vector<Harm> harms, runtime::Duration length);
  // Waits until every node's clock, log and store are healthy.
  void Settle();
  // Requires that no locks or prepared transactions remain after the clients have stopped.
  void DemandRest();

  // Node `old` loses its disk, and a node with the next number starts at its address. That node
  // must never answer for `old` (SH-ADDRESSEE). Once per run.
  void ReplaceDisk(runtime::NodeId old);
  // Requires that every shard soon has all its voters on nodes that still exist, and that a
  // majority of them knows it.
  void DemandFullStrength();
  // All nodes crash. Only node 1 keeps its disk, and is recovered as a new cluster (SH-RECOVER).
  void LoseMajority();

 private:
  void AddNode(runtime::NodeId id);
  bool AtFullStrength() const;
  void DrawOptions(Master master);
  runtime::Task<void> Judge(runtime::Task<absl::Status> work);
  runtime::Task<absl::Status> RunRepeatedly(std::function<runtime::Task<void>()> step,
                                            runtime::Duration pause) const;
  std::string PendingWork() const;

  simulated::Universe& universe_;
  ServerFounding founding_;
  server::NodeOptions node_options_;
  LockWatcher locks_{&universe_, LockWatcher::Faults::kTolerated};
  ClusterFrame frame_{&universe_};
  int under_way_ = 0;
  bool repeating_ = true;
};

}  // namespace simulation

#endif  // SIMULATION_NODES_SERVERS_SERVER_CLUSTER_H_
