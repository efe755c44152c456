// ShardLoop: a part of a node's shards, with their own Paxos host, log and store.
//
// Place:       owned by ShardLoops. Number n runs on event loop n. If the node has fewer event
//              loops for shards, several share one.
// Concurrency: its event loop, except for the constructor, number() and executor().
#ifndef CLUSTER_LOOPS_SHARD_LOOP_H_
#define CLUSTER_LOOPS_SHARD_LOOP_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "cluster/loops/shard_map_copy.h"
#include "paxos/host.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/task.h"
#include "txn/leader/shard_server.h"

namespace cluster {

// What all shard loops of a node have in common.
struct ShardLoopBase {
  runtime::World* world;  // Its network needs a HostTable, as a runtime::RelayNetwork has.
  truetime::TrueTime* truetime;
  std::string data;  // The data directory.
  int event_loops;   // The world's first loops, which run shards.
  paxos::HostOptions host;
  txn::ShardServerOptions shards;
  // Groups are founded on loop 0, which alone calls this. See ShardServer::Factory().
  std::function<txn::ShardDescriptor(storage::GroupId)> founding;
};

class ShardLoop {
 public:
  // Both are called on the shard loop's event loop.
  struct Events {
    std::function<void(ShardLoop*, storage::GroupId)> range_changed;
    std::function<void(ShardLoop*, storage::GroupId)> needs_group;
  };

  // `base` must outlive this object.
  ShardLoop(const ShardLoopBase* base, int number, Events events);

  int number() const { return number_; }
  runtime::Executor* executor() const { return executor_; }

  // Creates shards(), which routes by `map`, or by a copy of the map on another event loop.
  void Serve(txn::ShardMap* map);
  void Serve(ShardMapVersions* maps, ShardMapVersions::VersionPtr first);
  // Recovers the host, unless that is done. The errors are those of paxos::Host::Open().
  runtime::Task<absl::Status> Recover();
  void Start();
  // Gives the lead of each shard to another node, and lets interrupted commits finish.
  runtime::Task<bool> HandOver();
  runtime::Task<bool> Close();

  // Null unless it is started.
  paxos::Host* host() const { return started_ ? host_.get() : nullptr; }
  txn::ShardServer& shards() { return *shards_; }
  // Returns null if the group has no running replica here.
  std::shared_ptr<paxos::Group> FindGroup(storage::GroupId group) const {
    return started_ ? host_->FindGroup(group) : nullptr;
  }

 private:
  const ShardLoopBase& base_;
  const int number_;
  runtime::Executor* const executor_;
  const Events events_;
  std::optional<ShardMapCopy> map_;
  std::optional<txn::ShardServer> shards_;
  std::unique_ptr<paxos::Host> host_;
  bool started_ = false;
};

}  // namespace cluster

#endif  // CLUSTER_LOOPS_SHARD_LOOP_H_
