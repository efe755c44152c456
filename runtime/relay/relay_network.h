// RelayNetwork: a Network that routes around broken links (NET-RELAY). When a peer does not answer
// directly but answers through a third node, that node forwards all calls and messages to it.
//
// Place:       one per node, around the network of its World. The node's parts use world().
// Guarantees:  those of Network. A handler sees the original caller, and runs at most once for a
//              call: a call that is pending on a broken link ends with UNAVAILABLE and is not sent
//              again. Messages may be reordered when a route changes.
// Forwarding:  a relay uses only its direct link, so nothing circles. It has no queue of its own.
//              Clock stamps cover one hop each.
// Fence:       calls to and from a fenced node end with UNAVAILABLE, and messages are dropped.
// Cost:        traffic on a working link is unchanged, byte for byte.
// Loops:       loop 0 keeps the routes, and watches the calls that pass it. If the node has several
//              shard loops, the other loops bypass it for as long as all routes are direct.
// Concurrency: loop 0, but Call(), Send(), Serve() and Receive() work on any loop. Close() comes
//              before the destructor, unless the node crashes.
#ifndef RUNTIME_RELAY_RELAY_NETWORK_H_
#define RUNTIME_RELAY_RELAY_NETWORK_H_

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/relay/envelope.h"
#include "runtime/relay/fence.h"
#include "runtime/relay/routes.h"
#include "runtime/world/forwarding_world.h"
#include "runtime/world/host_table.h"
#include "runtime/world/network.h"

namespace runtime {

class RelayNetwork final : public Network, private ForwardingWorld {
 public:
  // Starts to forward for other nodes. `base` must outlive this object. A fenced node may still
  // call `open_method`, and so learn of its removal.
  explicit RelayNetwork(World* base, int shard_loops = 1, std::string open_method = "");
  Task<void> Close();

  // Returns a World that equals the base world but uses this network.
  World& world() { return *this; }
  // The members of the cluster. Any other peer is only ever called directly.
  void SetNodes(std::vector<NodeId> nodes) { routes_.SetNodes(std::move(nodes)); }
  // Stops all further traffic with these nodes. This node must not be among them.
  void FenceNodes(const std::set<NodeId>& nodes) { fence_.Add(nodes); }
  // The relay that leads to `peer`, or `peer` itself.
  NodeId NextHop(NodeId peer) const { return routes_.NextHop(peer); }

  NodeId self() const override { return direct_.self(); }
  void SetPeer(NodeId peer, std::string address) override {
    direct_.SetPeer(peer, std::move(address));
  }
  Task<absl::StatusOr<std::string>> Call(NodeId peer, std::string method, std::string request,
                                         Duration timeout, Lane lane) override;
  Registration Serve(std::string method, Executor* executor, CallHandler handler) override;
  absl::Status Send(NodeId peer, MessageKind kind, std::string payload) override;
  Task<absl::Status> Writable(NodeId peer) override { return direct_.Writable(NextHop(peer)); }
  Registration Receive(MessageKind kind, Executor* executor, MessageHandler handler) override;
  Duration round_trip() const override { return routes_.round_trip(); }
  HostTable* hosts() override { return &hosts_; }
  void SetClockStamper(ClockStamper* stamper) override { direct_.SetClockStamper(stamper); }

 private:
  Network& network() override { return *this; }

  Task<absl::StatusOr<std::string>> CallPeer(Envelope call);
  Task<absl::StatusOr<std::string>> CallThrough(NodeId hop, Envelope call);
  Task<bool> Ping(NodeId peer, NodeId hop, Lane lane, Duration timeout);
  // Decodes an envelope that `sender` asks this node to forward.
  absl::StatusOr<Envelope> Admit(NodeId sender, const std::string& bytes);
  Task<absl::StatusOr<std::string>> ForwardCall(NodeId caller, std::string bytes);
  void ForwardMessage(NodeId sender, std::string bytes);

  Network& direct_;
  const int shard_loops_;
  const std::string open_method_;
  Fence fence_;
  HostTable hosts_;
  Counter& forwarded_;
  Routes routes_;
  std::vector<Registration> registrations_;
};

}  // namespace runtime

#endif  // RUNTIME_RELAY_RELAY_NETWORK_H_
