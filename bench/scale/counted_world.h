// CountedWorld: wraps a node's World, and counts what the node sends to other nodes.
#ifndef BENCH_SCALE_COUNTED_WORLD_H_
#define BENCH_SCALE_COUNTED_WORLD_H_

#include <map>
#include <string>
#include <utility>

#include "runtime/world/forwarding_world.h"
#include "runtime/world/network.h"

namespace bench {

struct Traffic {
  double messages = 0;
  double bytes = 0;  // Only payloads count.
};
// Requests and replies count under the path of their method, and one-way messages under "".
using TrafficByMethod = std::map<std::string, Traffic>;

class CountedWorld final : public runtime::ForwardingWorld, private runtime::Network {
 public:
  // The arguments must outlive this object.
  CountedWorld(runtime::World* base, TrafficByMethod* sent)
      : ForwardingWorld(base), under_(base->network()), sent_(*sent) {}

  runtime::Network& network() override { return *this; }

 private:
  using NodeId = runtime::NodeId;
  using Answer = runtime::Task<absl::StatusOr<std::string>>;

  void Count(NodeId peer, const std::string& method, size_t bytes) {
    if (peer == self()) return;
    Traffic& traffic = sent_[method];
    ++traffic.messages;
    traffic.bytes += static_cast<double>(bytes);
  }
  Answer CountReply(NodeId caller, std::string method, Answer answer) {
    absl::StatusOr<std::string> reply = co_await std::move(answer);
    Count(caller, method, reply.ok() ? reply->size() : 0);
    co_return reply;
  }

  NodeId self() const override { return under_.self(); }
  void SetPeer(NodeId peer, std::string address) override {
    under_.SetPeer(peer, std::move(address));
  }
  Answer Call(NodeId peer, std::string method, std::string request, runtime::Duration timeout,
              runtime::Lane lane) override {
    Count(peer, method, request.size());
    return under_.Call(peer, std::move(method), std::move(request), timeout, lane);
  }
  Registration Serve(std::string method, runtime::Executor* executor,
                     CallHandler handler) override {
    auto counted = [this, method, handler = std::move(handler)](NodeId caller,
                                                                std::string request) mutable {
      return CountReply(caller, method, handler(caller, std::move(request)));
    };
    return under_.Serve(std::move(method), executor, std::move(counted));
  }
  absl::Status Send(NodeId peer, runtime::MessageKind kind, std::string payload) override {
    Count(peer, "", payload.size());
    return under_.Send(peer, kind, std::move(payload));
  }
  runtime::Task<absl::Status> Writable(NodeId peer) override { return under_.Writable(peer); }
  Registration Receive(runtime::MessageKind kind, runtime::Executor* executor,
                       MessageHandler handler) override {
    return under_.Receive(kind, executor, std::move(handler));
  }
  void SetClockStamper(runtime::ClockStamper* stamper) override { under_.SetClockStamper(stamper); }

  runtime::Network& under_;
  TrafficByMethod& sent_;
};

}  // namespace bench

#endif  // BENCH_SCALE_COUNTED_WORLD_H_
