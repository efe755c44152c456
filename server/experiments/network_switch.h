// NetworkSwitch: a Network that an experiment can disconnect from all other nodes for a while.
//
// While the node is cut off, calls in both directions fail with UNAVAILABLE and messages are lost.
// Calls that are already under way complete. SQL and HTTP clients still reach the node.
//
// Place:       one per node, around the network of its World. Only --experiments uses world().
// Concurrency: any loop.
#ifndef SERVER_EXPERIMENTS_NETWORK_SWITCH_H_
#define SERVER_EXPERIMENTS_NETWORK_SWITCH_H_

#include <atomic>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/forwarding_world.h"
#include "runtime/network.h"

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
  void CutFor(runtime::Duration length);
  runtime::Duration CutRemaining();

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
  runtime::Network& network() override { return *this; }
  bool Blocks(runtime::NodeId peer);

  runtime::Network& uncut_;
  std::atomic<int64_t> cut_until_{0};  // In nanoseconds of the raw clock.
};

}  // namespace server

#endif  // SERVER_EXPERIMENTS_NETWORK_SWITCH_H_
