// Wire: carries traffic between the nodes' network endpoints, with the delays and faults of Links.
//
// Place:       one per universe. An endpoint (SimulatedNetwork) belongs to one incarnation, so the
//              wire looks it up at delivery time.
// Fates:       a transmission is delivered, lost (by chance, a partition or a broken connection),
//              or refused (the target is down, or has restarted since it was sent).
#ifndef RUNTIME_SIMULATED_WIRE_H_
#define RUNTIME_SIMULATED_WIRE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/strings/string_view.h"
#include "runtime/simulated/links.h"
#include "runtime/simulated/recorder.h"
#include "runtime/simulated/scheduler.h"

namespace simulated {

class SimulatedNetwork;

class Wire {
 public:
  enum class Fate { kLost, kRefused };
  using Deliver = absl::AnyInvocable<void(SimulatedNetwork& receiver)>;
  using Failed = absl::AnyInvocable<void(Fate fate)>;

  // `known` says whether a node exists, up or down.
  Wire(Scheduler* scheduler, LinkFaults standard, uint64_t seed, std::function<bool(NodeId)> known);
  Wire(const Wire&) = delete;
  Wire& operator=(const Wire&) = delete;

  // Fault injection.
  LinkFaults& link(NodeId from, NodeId to) { return links_.link(from, to); }
  void Partition(const std::vector<std::vector<NodeId>>& groups);
  void Clog(NodeId from, NodeId to, Duration length);
  void Heal();
  // Breaks the connections between `a` and `b`. Traffic in flight is lost, calls in progress fail
  // with UNAVAILABLE, and their handlers are cancelled.
  void BreakConnection(NodeId a, NodeId b);
  // Gives `listener` the address under which other nodes know `peer`. `peer` is a permanently lost
  // node or a placeholder (runtime/world/addressee.h).
  void GiveAddress(NodeId peer, NodeId listener) { listeners_[peer] = listener; }

  // Called by SimulatedNetwork.
  bool Knows(NodeId node) const { return known_(node) || listeners_.contains(node); }
  void Attach(NodeId node, SimulatedNetwork* endpoint);
  // Removes the endpoint of a crashed node. Its peers may see their connections break.
  void Detach(NodeId node);
  // The endpoint of that incarnation; null if it is gone.
  SimulatedNetwork* Endpoint(NodeId node, uint64_t incarnation) const;

  // The parameters of Transmit(), which returns the arrival time and calls either `deliver` or
  // `failed` at that time. That is after the link's delay plus `extra_delay`, and no earlier than
  // `not_before`. A node's traffic to itself has no delay and is never lost.
  struct Transmission {
    NodeId from;
    NodeId to;
    Duration extra_delay{};
    MonotonicTime not_before = MonotonicTime::Min();
    // Whether to apply random loss. False if the sender has already applied it.
    bool draw_loss = true;
  };
  MonotonicTime Transmit(Transmission what, Deliver deliver, Failed failed);

  Links& links() { return links_; }
  Scheduler& scheduler() { return scheduler_; }
  Recorder& recorder() { return scheduler_.recorder(); }

 private:
  uint64_t IncarnationOf(NodeId node) const;
  // Notifies `node` that its connection to `peer` has broken.
  void TellBroken(NodeId node, NodeId peer);

  Scheduler& scheduler_;
  Links links_;
  const std::function<bool(NodeId)> known_;
  std::map<NodeId, SimulatedNetwork*> endpoints_;
  std::map<NodeId, NodeId> listeners_;
};

}  // namespace simulated

#endif  // RUNTIME_SIMULATED_WIRE_H_
