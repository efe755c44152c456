// TappedWorld: wraps a simulated node's World and shows its outgoing messages to an observer. The
// program under test sees no difference.
#ifndef SIMULATION_PROTOCOL_FRAME_TAPPED_WORLD_H_
#define SIMULATION_PROTOCOL_FRAME_TAPPED_WORLD_H_

#include <functional>
#include <string>
#include <utility>

#include "runtime/simulated/node_world.h"
#include "runtime/world/forwarding_world.h"
#include "runtime/world/network.h"

namespace simulation {

// Called for each one-way message sent to another node.
using MessageTap = std::function<void(runtime::NodeId peer, runtime::MessageKind kind,
                                      const std::string& payload)>;

class TappedNetwork final : public runtime::Network {
 public:
  TappedNetwork(simulated::NodeWorld* node, MessageTap tap) : node_(*node), tap_(std::move(tap)) {}

  runtime::NodeId self() const override { return node_.node(); }
  void SetPeer(runtime::NodeId peer, std::string address) override {
    under().SetPeer(peer, std::move(address));
  }
  runtime::Task<absl::StatusOr<std::string>> Call(runtime::NodeId peer, std::string method,
                                                  std::string request, runtime::Duration timeout,
                                                  runtime::Lane lane) override {
    return under().Call(peer, std::move(method), std::move(request), timeout, lane);
  }
  Registration Serve(std::string method, runtime::Executor* executor,
                     CallHandler handler) override {
    return under().Serve(std::move(method), executor, std::move(handler));
  }
  absl::Status Send(runtime::NodeId peer, runtime::MessageKind kind, std::string payload) override {
    if (peer != self()) tap_(peer, kind, payload);
    return under().Send(peer, kind, std::move(payload));
  }
  runtime::Task<absl::Status> Writable(runtime::NodeId peer) override {
    return under().Writable(peer);
  }
  Registration Receive(runtime::MessageKind kind, runtime::Executor* executor,
                       MessageHandler handler) override {
    return under().Receive(kind, executor, std::move(handler));
  }
  void SetClockStamper(runtime::ClockStamper* stamper) override {
    under().SetClockStamper(stamper);
  }

 private:
  runtime::Network& under() { return node_.network(); }

  simulated::NodeWorld& node_;
  const MessageTap tap_;
};

class TappedWorld final : public runtime::ForwardingWorld {
 public:
  // `node` must outlive this object.
  TappedWorld(simulated::NodeWorld* node, MessageTap tap)
      : ForwardingWorld(node), network_(node, std::move(tap)) {}

  runtime::Network& network() override { return network_; }

 private:
  TappedNetwork network_;
};

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_FRAME_TAPPED_WORLD_H_
