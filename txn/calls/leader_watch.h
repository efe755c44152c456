// LeaderWatch: ends calls to a silent leader as soon as its group has a new one (TX-FAILOVER).
//
// While a call is slow, the other members of its group are polled: "do you lead?" Only a replica
// with a valid lease says yes, and leases are disjoint, so the called node has lost the lead. All
// slow calls to one group share the polls. A call that is answered promptly causes none.
//
// Place:       part of a GroupCaller; it outlives the calls that it watches.
// Concurrency: one loop.
#ifndef TXN_CALLS_LEADER_WATCH_H_
#define TXN_CALLS_LEADER_WATCH_H_

#include <boost/intrusive/list.hpp>
#include <functional>
#include <map>
#include <optional>
#include <utility>

#include "runtime/tasks/cancel_scope.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "runtime/world/world.h"
#include "storage/ids.h"
#include "txn/calls/shard_map.h"

namespace txn {

class LeaderWatch {
 public:
  using LeaderFound = std::function<void(storage::GroupId, runtime::NodeId)>;

  LeaderWatch(runtime::World* world, const ShardMap* map, LeaderFound found)
      : world_(*world), map_(*map), found_(std::move(found)) {}

  // Runs `call`, which is addressed to `node` as the leader of `group`. If another node turns out
  // to lead, the call is cancelled with UNAVAILABLE. It may still have taken effect.
  template <typename T>
  runtime::Task<T> Run(storage::GroupId group, runtime::NodeId node, runtime::Task<T> call) {
    Watched watched(this, group, node, co_await runtime::CurrentCancelScope());
    T result = co_await runtime::Under(&watched.scope, std::move(call));
    watched.Stop();
    if (watched.polls) co_await watched.polls->Close();
    co_return result;
  }

 private:
  struct Watched final : runtime::Timer, boost::intrusive::list_base_hook<runtime::AutoUnlink> {
    Watched(LeaderWatch* owner, storage::GroupId called_group, runtime::NodeId called_node,
            runtime::CancelScope* parent);
    ~Watched();
    void Fire() override;

    LeaderWatch& watch;
    const storage::GroupId group;
    const runtime::NodeId node;
    runtime::CancelScope scope;
    std::optional<runtime::TaskScope> polls;  // Present once the call is slow.
  };
  struct SlowCalls {
    boost::intrusive::list<Watched, boost::intrusive::constant_time_size<false>> calls;
    runtime::MonotonicTime next_poll = runtime::MonotonicTime::Min();
  };

  void OnSlow(Watched* call);
  runtime::Task<void> Poll(storage::GroupId group, runtime::NodeId member);

  runtime::World& world_;
  const ShardMap& map_;
  const LeaderFound found_;
  std::map<storage::GroupId, SlowCalls> slow_;  // Only groups that have a slow call.
};

}  // namespace txn

#endif  // TXN_CALLS_LEADER_WATCH_H_
