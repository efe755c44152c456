// NodeProcesses: runs three nodes as child processes, with their client in this process. A node can
// thus be killed between any two instructions.
//
// Each child is this program, started as `isochron bench paxos-node`. It reports its port in a call
// to the parent, which replies with all ports once every child has called.
#ifndef BENCH_PAXOS_NODE_PROCESS_H_
#define BENCH_PAXOS_NODE_PROCESS_H_

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "bench/paxos/folder.h"
#include "bench/processes/child_process.h"
#include "runtime/real/real_world.h"
#include "runtime/tasks/event.h"
#include "runtime/world/network.h"

namespace bench {

class NodeProcesses {
 public:
  static constexpr int kNodes = 3;

  // Starts the nodes as the voters of one group, with their files under `parent`.
  static absl::StatusOr<std::unique_ptr<NodeProcesses>> Start(const std::string& parent);
  ~NodeProcesses();

  // Retries a put until a node reports it committed. Returns that node.
  absl::StatusOr<runtime::NodeId> Put(runtime::Duration timeout);
  void Kill(runtime::NodeId node);
  // Restarts a killed node with its old files and port.
  absl::Status Restart(runtime::NodeId node);

 private:
  explicit NodeProcesses(Folder folder);

  absl::Status StartChild(runtime::NodeId node);
  absl::Status WaitForAll();
  static runtime::Task<absl::StatusOr<std::string>> Joined(NodeProcesses* self,
                                                           runtime::NodeId node, std::string port);
  static runtime::Task<absl::Status> AllJoined(NodeProcesses* self);
  static runtime::Task<absl::StatusOr<runtime::NodeId>> PutWithin(NodeProcesses* self,
                                                                  runtime::Duration timeout);
  static runtime::Task<absl::StatusOr<runtime::NodeId>> PutSomewhere(NodeProcesses* self);
  static runtime::Task<void> StopServing(NodeProcesses* self);

  Folder folder_;
  std::unique_ptr<real::RealWorld> world_;
  std::map<runtime::NodeId, processes::ChildProcess> children_;

  // Used only on the World's loop.
  std::map<runtime::NodeId, int> ports_;
  runtime::Event all_joined_;
  runtime::NodeId leader_{1};  // The presumed leader, which Put() tries first.
  std::optional<runtime::Network::Registration> serving_;
};

}  // namespace bench

#endif  // BENCH_PAXOS_NODE_PROCESS_H_
