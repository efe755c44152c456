// LoadedCluster: complete simulated nodes without faults, with clients that never pause. The nodes
// stand in three zones, and have the shard master and the row cache of `isochron start`.
//
// Concurrency: one thread. Virtual time passes only inside the methods.
#ifndef SIMULATION_NODES_LOADED_LOADED_CLUSTER_H_
#define SIMULATION_NODES_LOADED_LOADED_CLUSTER_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/simulated/processor.h"
#include "runtime/simulated/universe.h"
#include "simulation/nodes/application/user_session.h"
#include "simulation/nodes/loaded/order_entry.h"
#include "simulation/nodes/servers/server_node.h"
#include "workload/sql/sql_connection.h"

namespace simulation {

struct LoadedShape {
  int nodes;
  int shard_loops;
  int session_loops;
  runtime::Duration epsilon;
  runtime::Duration sync;  // The mean time of a disk's sync.
};

class LoadedCluster {
 public:
  // Returns the statements of a transaction. Each is a request of its own.
  using Script = std::function<std::vector<std::string>(runtime::Random*)>;

  LoadedCluster(uint64_t seed, LoadedShape shape);
  LoadedCluster(const LoadedCluster&) = delete;
  LoadedCluster& operator=(const LoadedCluster&) = delete;

  simulated::Universe& universe() { return universe_; }
  OrderEntry& order_entry() { return order_entry_; }
  // The transactions that the clients have seen commit.
  int64_t commits() const { return commits_; }

  // Starts an empty node with the next number.
  runtime::NodeId AddNode();
  // Gives these costs and this budget to each node, also to later ones.
  void Limit(std::vector<simulated::WorkCost> costs, simulated::ProcessorBudget budget);

  // Waits until all nodes serve.
  absl::Status Open();
  // Runs `text` on node 1, and returns the result of its last statement.
  absl::StatusOr<workload::SqlResult> Ask(std::string text);
  // A client repeats a transaction after a conflict. Any other error fails the run.
  void AddClients(runtime::NodeId node, int count, const Script& script);
  absl::Status RunFor(runtime::Duration length);
  // Waits until each client has ended its transaction.
  absl::Status StopClients();

 private:
  void ApplyLimit(simulated::NodeWorld* node);
  runtime::Task<void> RunClient(runtime::NodeId node, Script script, runtime::Random random);

  ServerFounding founding_;
  simulated::NodeOptions machine_;
  std::vector<simulated::WorkCost> costs_;
  std::optional<simulated::ProcessorBudget> budget_;
  int clients_ = 0;
  int64_t commits_ = 0;
  bool stopping_ = false;
  std::unique_ptr<UserSession> asker_;
  OrderEntry order_entry_{&universe_};
  simulated::Universe universe_;  // Its tasks and nodes use the members above.
};

}  // namespace simulation

#endif  // SIMULATION_NODES_LOADED_LOADED_CLUSTER_H_
