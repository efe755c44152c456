// ServerNode: a whole node as users run it (server/node.h) as the program of a simulated machine, and what its
// operator does: founds it once, starts it again when it does not begin or cannot go on, stops and starts it as planned.
#ifndef SIMULATION_SERVER_NODE_H_
#define SIMULATION_SERVER_NODE_H_

#include <map>
#include <memory>
#include <set>
#include <string>

#include "cluster/founding.h"
#include "runtime/simulated/universe.h"
#include "runtime/task_scope.h"
#include "server/node.h"
#include "simulation/host_program.h"
#include "simulation/session_connection.h"

namespace simulation {

// The cluster as it was founded, and the nodes that have begun: their data must never be made anew.
struct ServerFounding {
  cluster::Founding plan;
  std::set<runtime::NodeId> begun;
  // For a node that replaces another: the node whose address and zone it has.
  std::map<runtime::NodeId, runtime::NodeId> replaces;
  // The majority is lost: the survivor recovers its data into a new cluster, and runs that.
  bool recovered = false;
};

class ServerNode final : public HostProgram {
 public:
  // All outlive it.
  ServerNode(simulated::Universe* universe, simulated::NodeWorld* world, ServerFounding* founding,
             server::NodeOptions options);
  ~ServerNode() override = default;

  paxos::Host* host() const override { return open_ ? node_->host() : nullptr; }
  void Reopen() override { reopen_ = true; }
  void Spawn(runtime::Task<void> task) override { scope_.Spawn(std::move(task)); }

  // Null while it is not open.
  server::Node* node() const { return open_ ? node_.get() : nullptr; }
  bool healthy() const override;
  // Begins a session at the other end of the line; false: nobody listens.
  bool Connect(std::shared_ptr<SessionLine> line);
  std::string Describe() override;
  // What keeps its shards from being at rest; empty if nothing does.
  std::string PendingWork() const;

 private:
  runtime::Task<void> Main();
  runtime::Task<absl::Status> Open();
  // Until the node is to be stopped.
  runtime::Task<void> Watch();
  // The process ends, and somebody starts it again.
  void StartAgain(const absl::Status& why);

  simulated::Universe& universe_;
  simulated::NodeWorld& world_;
  ServerFounding& founding_;
  const server::NodeOptions options_;
  std::unique_ptr<server::Node> node_;
  bool open_ = false;
  bool reopen_ = false;
  std::unique_ptr<runtime::TaskScope> sessions_;
  runtime::TaskScope scope_;
};

// The program of `node`; null while it is down, or if it is no such node.
ServerNode* FindServerNode(const simulated::NodeWorld& node);

}  // namespace simulation

#endif  // SIMULATION_SERVER_NODE_H_
