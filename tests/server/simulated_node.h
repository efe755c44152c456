// SimulatedNode: runs server::Node on a simulated machine. The first machine founds a cluster and
// the others join it. After a crash, each restarts with its data.
#ifndef TESTS_SERVER_SIMULATED_NODE_H_
#define TESTS_SERVER_SIMULATED_NODE_H_

#include <functional>
#include <memory>
#include <string>

#include "runtime/levels/release.h"
#include "runtime/simulated/universe.h"
#include "runtime/tasks/task_scope.h"
#include "server/node.h"

namespace server {

// Changes a node's options at each start.
using AdjustNode = std::function<void(simulated::NodeWorld*, NodeOptions*)>;

class SimulatedNode final : public simulated::NodeProgram {
 public:
  SimulatedNode(simulated::Universe* universe, simulated::NodeWorld* world, int shards,
                runtime::Release release, AdjustNode adjust = nullptr);

  // Null until the node has been created.
  Node* node() { return node_.get(); }
  bool open() const { return open_; }
  // The startup error, if any.
  const absl::Status& status() const { return status_; }
  void Spawn(runtime::Task<void> task) { scope_.Spawn(std::move(task)); }

 private:
  runtime::Task<void> Main();
  runtime::Task<absl::Status> Begin();

  simulated::Universe& universe_;
  simulated::NodeWorld& world_;
  const int shards_;
  const runtime::Release release_;
  const AdjustNode adjust_;
  std::unique_ptr<Node> node_;
  bool open_ = false;
  absl::Status status_;
  runtime::TaskScope scope_;
};

// Adds a machine. All but the first join through node 1. Let each join before adding the next, so
// that node numbers match machine numbers. At each start the node runs `*release`, or this build's.
simulated::NodeWorld& AddMachine(simulated::Universe* universe, runtime::NodeId node, int shards,
                                 const runtime::Release* release = nullptr, int shard_loops = 1,
                                 const AdjustNode& adjust = nullptr);
// Null while the machine is down.
SimulatedNode* FindNode(simulated::Universe* universe, runtime::NodeId node);

}  // namespace server

#endif  // TESTS_SERVER_SIMULATED_NODE_H_
