// LoopChanger: moves all replicas of a shard to one shard loop of their nodes.
//
// The replicas move one after another, so the group keeps its majority. The leader comes last. An
// interrupted change leaves the shard scattered, which is slower but safe, until the next order.
//
// Place:       part of the ShardAgent, on loop 0.
#ifndef SHARDMASTER_LOOP_CHANGER_H_
#define SHARDMASTER_LOOP_CHANGER_H_

#include <map>
#include <memory>
#include <optional>

#include "absl/status/status.h"
#include "cluster/loops/shard_loops.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "runtime/world/network.h"

namespace shardmaster {

class LoopChanger {
 public:
  // The arguments must outlive this object.
  LoopChanger(runtime::World* world, cluster::ShardLoops* loops) : world_(*world), loops_(*loops) {}

  // Starts to move this node's replicas when other nodes ask for it.
  void Start();
  runtime::Task<void> Close();

  // This node must have a replica. The change goes on if the caller stops waiting, and a second
  // call waits for the same change.
  runtime::Task<absl::Status> Change(storage::GroupId group, int loop);
  // The loop that this node is moving the shard to, if any.
  std::optional<int> TargetOf(storage::GroupId group) const;

 private:
  struct Pending {
    int loop = 0;
    runtime::Event ended;
    absl::Status result;
  };

  runtime::Task<void> Run(storage::GroupId group, std::shared_ptr<Pending> change);
  runtime::Task<absl::Status> MoveMembers(storage::GroupId group, int loop);

  runtime::World& world_;
  cluster::ShardLoops& loops_;
  std::map<storage::GroupId, std::shared_ptr<Pending>> pending_;
  runtime::TaskScope scope_{runtime::Executor::Current()};
  runtime::Network::Registration answering_;
};

}  // namespace shardmaster

#endif  // SHARDMASTER_LOOP_CHANGER_H_
