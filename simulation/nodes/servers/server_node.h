// ServerNode: runs a production node (server/node.h) on a simulated machine. It also acts as the
// operator: it initializes the node once, restarts it after failures, and performs planned
// restarts.
#ifndef SIMULATION_NODES_SERVERS_SERVER_NODE_H_
#define SIMULATION_NODES_SERVERS_SERVER_NODE_H_

#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "cluster/founding/founding.h"
#include "runtime/simulated/memory_scratch.h"
#include "runtime/simulated/universe.h"
#include "runtime/tasks/task_scope.h"
#include "server/node.h"
#include "simulation/nodes/servers/session_connection.h"
#include "simulation/protocol/transactions/lock_sights.h"
#include "sql/engine/exec/spill/workspace.h"

namespace simulation {

// The cluster's initial layout, and the nodes whose data directories must not be initialized again.
struct ServerFounding {
  cluster::Founding plan;
  std::set<runtime::NodeId> begun;
  // For a node that replaces another: the node whose address and zone it has.
  std::map<runtime::NodeId, runtime::NodeId> replaces;
  // The majority is lost: the survivor recovers its data into a new cluster, and runs that.
  bool recovered = false;
  // Another cluster shares the universe. The invariants on locks watch only that one.
  bool is_second = false;
  runtime::Duration epsilon_min{};  // No node's clock has a smaller epsilon.
  // The nodes keep `spread_tables` and `compute_time` of their options, which are otherwise drawn.
  bool keeps_options = false;
  // For nodes that run another release than this build's.
  struct Releases {
    runtime::Release installed;  // The next start tries this one.
    runtime::Release opened;     // It is installed again if the directory refuses the other.
  };
  std::map<runtime::NodeId, Releases> releases;
};

class ServerNode final : public SightedProgram {
 public:
  // The pointer arguments must outlive this object.
  ServerNode(simulated::Universe* universe, simulated::NodeWorld* world, ServerFounding* founding,
             server::NodeOptions options);
  ~ServerNode() override = default;

  paxos::Host* host() const override { return open_ ? node_->host() : nullptr; }
  truetime::TrueTime* FindTrueTime() override { return open_ ? &node_->truetime() : nullptr; }
  NodeHosts Sight() const override;
  void Reopen() override { reopen_ = true; }
  void Spawn(runtime::Task<void> task) override { scope_.Spawn(std::move(task)); }

  const ServerFounding& founding() const { return founding_; }
  // Null unless the node is open.
  server::Node* node() const { return open_ ? node_.get() : nullptr; }
  // Null unless the node is in a planned stop. Its leaders serve until they have handed over.
  server::Node* stopping() const { return !open_ && sessions_ != nullptr ? node_.get() : nullptr; }
  // Starts a task that may use node(), which must not be null. It is cancelled when that closes.
  void SpawnWhileOpen(runtime::Task<void> task) { sessions_->Spawn(std::move(task)); }
  // The replicas of all shard loops.
  std::vector<std::shared_ptr<paxos::Group>> groups() const override;
  bool healthy() const override;
  // Starts a session at the server's end of `line`. Returns false if the node is not serving.
  bool Connect(std::shared_ptr<SessionLine> line);
  // The lines of Connect(). Some may have ended.
  const std::vector<std::weak_ptr<const SessionLine>>& lines() const { return lines_; }
  // Hands a connection to the SQL port, or closes it unless the node is open. Any loop may call it.
  void Accept(std::unique_ptr<runtime::ByteStream> stream);
  std::string Describe() override;
  // Describes the unfinished transactions on this node's shards, or returns "".
  std::string PendingWork() const;

 private:
  // The SQL port. It is served from its first connection on.
  struct Port final : runtime::StreamListener {
    runtime::Task<absl::StatusOr<std::unique_ptr<runtime::ByteStream>>> Accept() override;

    std::deque<std::unique_ptr<runtime::ByteStream>> waiting;
    simulated::Completion<bool> arrived;
  };

  runtime::Task<void> Main();
  runtime::Task<absl::Status> Open();
  runtime::Task<absl::StatusOr<std::unique_ptr<cluster::DataDirectory>>> OpenData(const char* path);
  // Returns when the node needs to stop.
  runtime::Task<void> Watch();
  // Simulates a process exit followed by a restart.
  void StartAgain(const absl::Status& why);

  simulated::Universe& universe_;
  simulated::NodeWorld& world_;
  ServerFounding& founding_;
  simulated::MemoryScratch scratch_;
  sql::Workspace workspace_{size_t{256} << 20, &scratch_};
  server::NodeOptions options_;
  std::unique_ptr<Port> port_;
  std::unique_ptr<server::Node> node_;
  bool open_ = false;
  bool reopen_ = false;
  std::unique_ptr<runtime::TaskScope> sessions_;
  std::vector<std::weak_ptr<const SessionLine>> lines_;
  runtime::TaskScope scope_;
};

// Returns null if the node is down or runs a different program.
ServerNode* FindServerNode(const simulated::NodeWorld& node);

}  // namespace simulation

#endif  // SIMULATION_NODES_SERVERS_SERVER_NODE_H_
