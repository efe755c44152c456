// NetworkSwitch: a Network that an experiment can slow down, or disconnect for a while.
//
// While the node is cut off, calls in both directions fail with UNAVAILABLE and messages are lost.
// Calls that are already under way complete. SQL and HTTP clients still reach the node.
// A delayed call waits at its caller, once for each way. A message waits at its receiver.
//
// Place:       one per node, around the network of its World. Only --experiments uses world().
// Concurrency: any loop, except SetLink().
#ifndef SERVER_EXPERIMENTS_NETWORK_SWITCH_H_
#define SERVER_EXPERIMENTS_NETWORK_SWITCH_H_

#include <atomic>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/world/forwarding_world.h"
#include "runtime/world/network.h"

namespace server {

class NetworkSwitch final : public runtime::Network, private runtime::ForwardingWorld {
 public:
  // `base` must outlive this object.
  explicit NetworkSwitch(runtime::World* base) : ForwardingWorld(base), uncut_(base->network()) {}

  // Returns a World that equals the base world but uses this network.
  runtime::World& world() { return *this; }
  // The network below the switch, which carries the order to end a cut.
  runtime::Network& uncut() { return uncut_; }

  // Replaces the current cut. A length of zero reconnects the node.
  // With `keeps_region`, the node still reaches the other nodes of its region.
  void CutFor(runtime::Duration length, bool keeps_region);
  runtime::Duration CutRemaining();
  // `delay` is for one way. Only loop 0 may call this.
  void SetLink(runtime::NodeId peer, runtime::Duration delay, bool in_region);

  runtime::NodeId self() const override { return uncut_.self(); }
  void SetPeer(runtime::NodeId peer, std::string address) override {
    uncut_.SetPeer(peer, std::move(address));
  }
  runtime::Task<absl::StatusOr<std::string>> Call(runtime::NodeId peer, std::string method,
                                                  std::string request, runtime::Duration timeout,
                                                  runtime::Lane lane) override;
  Registration Serve(std::string method, runtime::Executor* executor, CallHandler handler) override;
  absl::Status Send(runtime::NodeId peer, runtime::MessageKind kind, std::string payload) override;
  runtime::Task<absl::Status> Writable(runtime::NodeId peer) override {
    return uncut_.Writable(peer);
  }
  Registration Receive(runtime::MessageKind kind, runtime::Executor* executor,
                       MessageHandler handler) override;
  void SetClockStamper(runtime::ClockStamper* stamper) override { uncut_.SetClockStamper(stamper); }

 private:
  // The links form a list that only grows, so other loops read it without a lock.
  struct Link {
    runtime::NodeId peer;
    const Link* older = nullptr;
    std::atomic<runtime::Duration> delay{};
    std::atomic<bool> in_region = false;
  };

  runtime::Network& network() override { return *this; }
  bool Blocks(runtime::NodeId peer);
  const Link* FindLink(runtime::NodeId peer) const;
  runtime::Duration DelayTo(runtime::NodeId peer) const;

  runtime::Network& uncut_;
  std::atomic<int64_t> cut_until_{0};  // In nanoseconds of the raw clock.
  std::atomic<bool> cut_keeps_region_ = false;
  std::map<runtime::NodeId, Link> links_;
  std::atomic<const Link*> newest_link_ = nullptr;
};

}  // namespace server

#endif  // SERVER_EXPERIMENTS_NETWORK_SWITCH_H_
