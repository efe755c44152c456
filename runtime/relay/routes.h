// Routes: the next hop to each node of the cluster: the node itself or a relay (NET-RELAY).
//
// Detection:   a route is probed only when a call on it is slow or fails, and the peer has answered
//              no other call lately. A healthy cluster sends no probes.
// Choice:      a probe is a race of pings, one direct and some through other nodes. The direct ping
//              has a head start, so a peer that is merely slow keeps its direct route. A peer that
//              answers no ping is down, and its route is direct too.
//              The direct ping is repeated when a relay answers, because the peer may have
//              started in between.
// Calls:       when a relay wins, the calls on other hops end, except on a lane that has answered.
// Recovery:    a relayed route is probed repeatedly until the direct link wins again.
// Distance:    answered calls measure the round trip to each peer. A probe's times grow with it.
// Concurrency: one loop, except round_trip() and all_direct(). Close() comes before the destructor,
//              unless the node crashes.
#ifndef RUNTIME_RELAY_ROUTES_H_
#define RUNTIME_RELAY_ROUTES_H_

#include <atomic>
#include <boost/intrusive/list.hpp>
#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "runtime/base/round_trip.h"
#include "runtime/metrics/metrics.h"
#include "runtime/tasks/cancel_scope.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "runtime/world/network.h"
#include "runtime/world/world.h"

namespace runtime {

class Routes {
  struct Route;

 public:
  // Whether `peer` answers through `hop` on `lane` within `timeout`.
  using Ping = std::function<Task<bool>(NodeId peer, NodeId hop, Lane lane, Duration timeout)>;

  // Tracks one call, from the frame of the caller.
  class PendingCall final : private Timer, public boost::intrusive::list_base_hook<AutoUnlink> {
   public:
    // Requires routes->Covers(peer).
    PendingCall(Routes* routes, NodeId peer, Lane lane, CancelScope* parent);

    NodeId hop() const { return hop_; }
    Lane lane() const { return lane_; }
    // The call's cancel scope. It is cancelled with UNAVAILABLE when a relay replaces the hop.
    CancelScope& scope() { return scope_; }
    void Ended(const absl::Status& status);

   private:
    void Fire() override;

    Routes& routes_;
    Route& route_;
    const NodeId hop_;
    const Lane lane_;
    const MonotonicTime begin_;
    CancelScope scope_;
  };

  Routes(World* world, Ping ping);
  Task<void> Close() { return monitors_.Close(); }

  // The members of the cluster. This node may be among them.
  void SetNodes(std::vector<NodeId> nodes);
  // Whether `peer` is another member.
  bool Covers(NodeId peer) const;
  NodeId NextHop(NodeId peer) const;
  bool all_direct() const { return relayed_ == 0; }
  // The round trip to the farthest peer.
  Duration round_trip() const { return round_trip_; }

 private:
  struct Route {
    NodeId peer;
    NodeId hop;
    // Until then, a recent reply is proof enough that the route works.
    MonotonicTime trusted_until = MonotonicTime::Min();
    bool monitored = false;
    size_t next_candidate = 0;
    // Each period has a call that does no work: the comparison of clocks.
    RoundTrip round_trip{std::chrono::seconds(6)};
    boost::intrusive::list<PendingCall, boost::intrusive::constant_time_size<false>> calls = {};
  };
  struct Race;

  void Measure(Route* route, Duration taken);
  void Suspect(Route* route);
  Task<void> Monitor(Route* route);
  // Runs one race, and switches to its winner.
  Task<void> Probe(Route* route);
  Task<void> TryHop(Race* race, NodeId hop, Duration delay);
  Task<bool> TryLane(Race* race, NodeId hop, Lane lane);
  static void EndStrandedCalls(Route* route, const Race& race);
  // Without a winner, the peer has answered no ping.
  void Switch(Route* route, std::optional<NodeId> winner);

  World& world_;
  const Ping ping_;
  Gauge& relayed_peers_;
  std::vector<NodeId> peers_;       // Sorted by node id.
  std::map<NodeId, Route> routes_;  // Never erased: calls and monitors point into it.
  std::atomic<int> relayed_ = 0;
  std::atomic<Duration> round_trip_{};
  MonotonicTime summed_up_at_ = MonotonicTime::Min();  // When `round_trip_` was computed.
  TaskScope monitors_;
};

}  // namespace runtime

#endif  // RUNTIME_RELAY_ROUTES_H_
