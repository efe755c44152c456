// LocalCluster: a whole cluster with durable data in one process, for demos, tests and benchmarks.
// Its nodes use the normal network code, over loopback.
//
// The first start founds the cluster, and later starts reuse its data. All nodes read the same
// clock, so epsilon is simply a configured value.
//
// Concurrency: created, used and destroyed by a thread that runs no loop.
#ifndef SERVER_LOCAL_CLUSTER_H_
#define SERVER_LOCAL_CLUSTER_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/geography.h"
#include "runtime/base/time.h"
#include "server/real_node.h"

namespace server {

struct LocalClusterOptions {
  // The parent of the nodes' data directories.
  std::string data = "isochron-data";
  // The size of a newly founded cluster.
  int nodes = 3;
  int shards = 6;
  int replicas = 3;
  int zones = 3;
  // With regions, each is one zone. Their delays need `experiments`.
  runtime::Geography geography = {};
  int port_offset = 0;  // Is added to the default ports.
  runtime::Duration epsilon = std::chrono::microseconds(100);
  // Allows SQL functions to change the clock uncertainty.
  bool experiments = false;
};

// Returns the options for each node, node 1 first, using the default ports where they are free.
// Founds the cluster if it does not exist yet. Errors are worded for the user.
absl::StatusOr<std::vector<RealNodeOptions>> PrepareLocalCluster(
    const LocalClusterOptions& options);

// Returns the options of the node with this number, on free ports. It creates no files.
absl::StatusOr<RealNodeOptions> PlanLocalNode(const LocalClusterOptions& options, int number);

class LocalCluster {
 public:
  // Returns once all shards are serving. Errors are worded for the user.
  static absl::StatusOr<std::unique_ptr<LocalCluster>> Start(LocalClusterOptions options);
  // Starts the nodes returned by PrepareLocalCluster().
  static absl::StatusOr<std::unique_ptr<LocalCluster>> Start(std::vector<RealNodeOptions> nodes);
  ~LocalCluster();  // Stops all nodes.
  LocalCluster(const LocalCluster&) = delete;
  LocalCluster& operator=(const LocalCluster&) = delete;

  // Node 1 comes first.
  const std::vector<std::unique_ptr<RealNode>>& nodes() const { return nodes_; }

 private:
  LocalCluster() = default;
  absl::Status StartNodes(std::vector<RealNodeOptions> nodes);

  std::vector<std::unique_ptr<RealNode>> nodes_;
};

}  // namespace server

#endif  // SERVER_LOCAL_CLUSTER_H_
