// LoadedCluster: complete simulated nodes without faults, with clients that never pause. The nodes
// stand in three zones, and have the shard master and the row cache of `isochron start`.
//
// Concurrency: one thread. Virtual time passes only inside the methods.
#ifndef BENCH_THROUGHPUT_LOADED_CLUSTER_H_
#define BENCH_THROUGHPUT_LOADED_CLUSTER_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/simulated/universe.h"
#include "simulation/nodes/application/user_session.h"
#include "simulation/nodes/servers/server_node.h"
#include "workload/sql/sql_connection.h"

namespace bench {

struct ClusterShape {
  int nodes;
  int shard_loops;
  int session_loops;
  runtime::Duration epsilon;
  runtime::Duration sync;  // The mean time of a disk's sync.
};

// The transaction of one node's clients. Each statement is a request of its own.
struct ClientScript {
  // A transaction draws a number from `low` to `high`, which stands for :name in its statements.
  struct Draw {
    std::string name;
    int64_t low;
    int64_t high;
  };

  std::vector<Draw> draws;
  std::vector<std::string> statements;
};

class LoadedCluster {
 public:
  LoadedCluster(uint64_t seed, ClusterShape shape);
  LoadedCluster(const LoadedCluster&) = delete;
  LoadedCluster& operator=(const LoadedCluster&) = delete;

  simulated::Universe& universe() { return universe_; }

  // Waits until all nodes serve.
  absl::Status Open();
  // Runs `text` on node 1, and returns the result of its last statement.
  absl::StatusOr<workload::SqlResult> Ask(std::string text);
  // A client repeats a transaction after a conflict. Any other error fails the run.
  void AddClients(runtime::NodeId node, int count, const ClientScript& script);
  absl::Status RunFor(runtime::Duration length);
  // Waits until each client has ended its transaction.
  absl::Status StopClients();

 private:
  runtime::Task<void> RunClient(runtime::NodeId node, ClientScript script, runtime::Random random);

  simulation::ServerFounding founding_;
  int clients_ = 0;
  bool stopping_ = false;
  std::unique_ptr<simulation::UserSession> asker_;
  simulated::Universe universe_;  // Its tasks and nodes use the members above.
};

}  // namespace bench

#endif  // BENCH_THROUGHPUT_LOADED_CLUSTER_H_
