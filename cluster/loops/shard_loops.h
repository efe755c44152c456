// ShardLoops: all shard loops of a node. It opens them, moves replicas between them, and tells the
// directory of their shards.
//
// Place:       one per node, on loop 0. No request or Paxos message of a shard passes it.
// Opening:     loop 0 always exists. Another one is created when a replica moves to it, or when its
//              like on a peer sends a message. From then on it opens at each start.
// Moves:       one at a time. A move goes on when its caller stops waiting.
#ifndef CLUSTER_LOOPS_SHARD_LOOPS_H_
#define CLUSTER_LOOPS_SHARD_LOOPS_H_

#include <functional>
#include <map>
#include <memory>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "cluster/directory/shard_directory.h"
#include "cluster/loops/shard_loop.h"
#include "paxos/permits.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/run_on.h"
#include "runtime/tasks/task_scope.h"
#include "runtime/tasks/when.h"
#include "runtime/world/network.h"

namespace cluster {

class ShardLoops {
 public:
  // `directory` must outlive this object.
  ShardLoops(ShardLoopBase base, ShardDirectory* directory);

  // The errors are those of paxos::Host::Open(). It may be called again after one.
  runtime::Task<absl::Status> Open();
  // Gives the lead of all shards to other nodes.
  runtime::Task<void> HandOver();
  // The node's gateways must be closed.
  runtime::Task<void> Close();

  int event_loops() const { return base_.event_loops; }
  ShardLoop& first() const { return *slots_.at(0).loop; }
  // The loops that are open. Each object lives as long as this one.
  const std::vector<ShardLoop*>& all() const { return open_; }
  // Returns the loop that has the group's replica, or the first if none has.
  ShardLoop& Of(storage::GroupId group) const;

  // Returns `work(loop)`, which runs on that loop's event loop and must not wait.
  template <typename Work>
  static auto On(ShardLoop* loop, Work work) {
    return runtime::RunOn(loop->executor(), Invoke(loop, std::move(work)));
  }
  // Returns the results of On() for all open loops.
  template <typename Work>
  auto OnEach(const Work& work) const {
    std::vector<runtime::Task<std::invoke_result_t<Work, ShardLoop*>>> tasks;
    tasks.reserve(open_.size());
    for (ShardLoop* const loop : open_) tasks.push_back(On(loop, work));
    return runtime::WhenAll(std::move(tasks));
  }

  // The first failure of a host (paxos::Host::status()), or why the loops are not open yet. That of
  // a further loop is about half a second old.
  absl::Status status() const;
  // Whether some store is closed, or the disk is full.
  bool IsDiskFailing() const;

  // Moves the node's replica of `group` to loop `to`, and waits until it has caught up there.
  runtime::Task<absl::Status> Move(storage::GroupId group, int to);

 private:
  struct Slot {
    std::unique_ptr<ShardLoop> loop;
    // Notices the first message for a loop that is not open.
    runtime::Network::Registration doorbell;
    bool wanted = false;
    absl::Status status;
    bool disk_failing = false;
  };
  struct PendingMove {
    runtime::Event ended;
    absl::Status result;
  };

  template <typename Work>
  static runtime::Task<std::invoke_result_t<Work, ShardLoop*>> Invoke(ShardLoop* loop, Work work) {
    co_return work(loop);
  }

  ShardLoop* MakeLoop(int number);
  // Runs `work` on loop 0, unless the loops close first. Any loop may call it.
  void AtHome(std::function<void()> work);
  runtime::Task<absl::Status> Recover(int number);
  runtime::Task<absl::Status> RecoverAll();
  runtime::Task<void> Start(int number);
  runtime::Task<absl::Status> OpenLate(int number);
  runtime::Task<void> AnswerDoorbell(int number);
  // Exchanges the records of a loop's shards with the directory, again and again.
  runtime::Task<void> TellDirectory(ShardLoop* loop);

  std::shared_ptr<PendingMove> BeginMove(storage::GroupId group, int to);
  runtime::Task<void> RunMove(storage::GroupId group, int to);
  runtime::Task<absl::StatusOr<paxos::Slot>> MoveInTurn(storage::GroupId group, int to);

  ShardLoopBase base_;
  ShardDirectory& directory_;
  ShardMapVersions maps_{&directory_};
  std::map<int, Slot> slots_;  // Never erased.
  std::vector<ShardLoop*> open_;
  bool opened_ = false;
  absl::Status starting_ = absl::UnavailableError("the node is starting");
  paxos::Permits opening_{1};
  paxos::Permits moving_{1};
  std::map<std::pair<storage::GroupId, int>, std::shared_ptr<PendingMove>> moves_;
  runtime::TaskScope scope_{runtime::Executor::Current()};
};

}  // namespace cluster

#endif  // CLUSTER_LOOPS_SHARD_LOOPS_H_
