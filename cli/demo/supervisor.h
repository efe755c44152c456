// Supervisor: owns the processes of `isochron demo --processes`.
//
// It restarts a node five seconds after an unexpected exit. With --experiments it also serves the
// requests of server/experiments/supervisor.h. A node that a request kills stays dead.
//
// Concurrency: after Watch(), only the supervisor's own thread uses it, until the destructor.
#ifndef CLI_DEMO_SUPERVISOR_H_
#define CLI_DEMO_SUPERVISOR_H_

#include <map>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/demo/node_processes.h"
#include "cli/terminal/stopwatch.h"
#include "runtime/real/file_descriptor.h"
#include "server/local_cluster.h"

namespace cli {

class Supervisor {
 public:
  // Returns once all nodes are running. The destructor stops them.
  static absl::StatusOr<std::unique_ptr<Supervisor>> Start(
      server::LocalClusterOptions options, std::vector<server::RealNodeOptions> nodes);

  // Returns a line for each node, with its addresses and its process.
  std::string List() const;
  void Watch();
  // For an owner that does not call Watch().
  NodeProcesses& processes() { return *processes_; }

 private:
  Supervisor() = default;

  std::vector<std::string> ArgumentsOf(const server::RealNodeOptions& node) const;
  void RestartCrashed();
  // Waits briefly for requests, and answers them.
  void Serve();
  absl::StatusOr<std::string> Obey(const std::string& request);
  // Returns the indexes of the nodes that a number or a region names.
  absl::StatusOr<std::vector<size_t>> Named(const std::string& name) const;
  absl::StatusOr<std::vector<size_t>> Dead() const;
  absl::StatusOr<std::string> Restart(size_t index);
  absl::StatusOr<std::string> Add();

  server::LocalClusterOptions options_;
  std::vector<server::RealNodeOptions> nodes_;
  std::unique_ptr<NodeProcesses> processes_;
  std::vector<real::FileDescriptor> sockets_;
  std::map<size_t, Stopwatch> crashed_;  // The time since each unexpected exit, by node index.
  std::jthread thread_;
};

// Returns a node's line of the demo's banner, without a line end.
std::string DescribeLocalNode(size_t index, const server::RealNodeOptions& node);

}  // namespace cli

#endif  // CLI_DEMO_SUPERVISOR_H_
