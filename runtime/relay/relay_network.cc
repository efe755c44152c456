#include "runtime/relay/relay_network.h"

#include <memory>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/run_on.h"

namespace runtime {
namespace {

using Reply = absl::StatusOr<std::string>;

constexpr char kPing[] = "/isochron.runtime.Relay/Ping";

// The first hop, from the origin to the relay.
constexpr char kForwardCall[] = "/isochron.runtime.Relay/Forward";
constexpr MessageKind kForwardMessage{0x52};

// The second hop. Every method and message kind has a twin that takes an envelope. The underlying
// network thus gives a relayed call the same executor, deadline and lifetime as a direct one.
std::string TwinOf(const std::string& method) { return method + "Relayed"; }
MessageKind TwinOf(MessageKind kind) { return MessageKind(kind.value() | 0x8000'0000); }

Task<Reply> AnswerPing(NodeId, std::string) { co_return ""; }

Task<Reply> RefuseRemoved(NodeId node) {
  co_return absl::UnavailableError(
      absl::StrCat("node ", node.value(), " was removed from the cluster"));
}

absl::StatusOr<Envelope> OpenAt(NodeId self, const std::string& bytes) {
  ASSIGN_OR_RETURN(Envelope envelope, Envelope::Decode(bytes));
  if (envelope.target == self) return envelope;
  return absl::UnavailableError(
      absl::StrCat("node ", self.value(), " has the address of node ", envelope.target.value()));
}

Task<Reply> DeliverCall(NodeId self, const Network::CallHandler* handler, std::string bytes) {
  CO_ASSIGN_OR_RETURN(Envelope call, OpenAt(self, bytes));
  co_return co_await (*handler)(call.origin, std::move(call.payload));
}

Network::Registration Both(Network::Registration first, Network::Registration second) {
  auto both = std::make_shared<std::pair<Network::Registration, Network::Registration>>(
      std::move(first), std::move(second));
  return Network::Registration([both] { *both = {}; });
}

}  // namespace

RelayNetwork::RelayNetwork(World* base, int shard_loops, std::string open_method)
    : ForwardingWorld(base),
      direct_(base->network()),
      shard_loops_(shard_loops),
      open_method_(std::move(open_method)),
      forwarded_(base->metrics().GetCounter("isochron_forwarded_total",
                                            "Calls and messages forwarded for other nodes", {})),
      routes_(base, [this](NodeId peer, NodeId hop, Lane lane, Duration timeout) {
        return Ping(peer, hop, lane, timeout);
      }) {
  Executor* const loop = &Executor::Current();
  registrations_.push_back(Serve(kPing, loop, AnswerPing));
  registrations_.push_back(direct_.Serve(
      kForwardCall, loop,
      [this](NodeId caller, std::string bytes) { return ForwardCall(caller, std::move(bytes)); }));
  registrations_.push_back(direct_.Receive(
      kForwardMessage, loop,
      [this](NodeId sender, std::string bytes) { ForwardMessage(sender, std::move(bytes)); }));
}

Task<void> RelayNetwork::Close() {
  registrations_.clear();
  co_await routes_.Close();
}

// --- At the origin ---

Task<Reply> RelayNetwork::Call(NodeId peer, std::string method, std::string request,
                               Duration timeout, Lane lane) {
  if (fence_.Stops(peer)) return RefuseRemoved(peer);
  Envelope call{.origin = self(),
                .target = peer,
                .timeout = timeout,
                .lane = lane,
                .method = std::move(method),
                .payload = std::move(request)};
  if (peer == self()) return CallThrough(peer, std::move(call));
  if (Executor::CurrentOrNull() == &loop(0)) return CallPeer(std::move(call));
  if (shard_loops_ > 1 && routes_.all_direct()) return CallThrough(peer, std::move(call));
  return RunOn(&loop(0), CallPeer(std::move(call)));
}

Task<Reply> RelayNetwork::CallPeer(Envelope call) {
  const NodeId peer = call.target;
  if (!routes_.Covers(peer)) co_return co_await CallThrough(peer, std::move(call));
  Routes::PendingCall pending(&routes_, peer, call.lane, co_await CurrentCancelScope());
  Reply reply = co_await Under(&pending.scope(), CallThrough(pending.hop(), std::move(call)));
  pending.Ended(reply.status());
  co_return reply;
}

Task<Reply> RelayNetwork::CallThrough(NodeId hop, Envelope call) {
  if (hop != call.target) {
    return direct_.Call(hop, kForwardCall, call.Encode(), call.timeout, call.lane);
  }
  return direct_.Call(hop, std::move(call.method), std::move(call.payload), call.timeout,
                      call.lane);
}

Task<bool> RelayNetwork::Ping(NodeId peer, NodeId hop, Lane lane, Duration timeout) {
  Envelope ping{
      .origin = self(), .target = peer, .timeout = timeout, .lane = lane, .method = kPing};
  co_return (co_await CallThrough(hop, std::move(ping))).ok();
}

absl::Status RelayNetwork::Send(NodeId peer, MessageKind kind, std::string payload) {
  if (fence_.Stops(peer)) return absl::OkStatus();
  if (routes_.all_direct()) return direct_.Send(peer, kind, std::move(payload));
  if (Executor* const here = Executor::CurrentOrNull(); shard_loops_ > 1 && here != &loop(0)) {
    loop(0).Post([this, peer, kind, bytes = std::move(payload)]() mutable {
      Send(peer, kind, std::move(bytes)).IgnoreError();
    });
    return absl::OkStatus();
  }
  const NodeId hop = NextHop(peer);
  if (hop == peer) return direct_.Send(peer, kind, std::move(payload));
  const Envelope message{
      .origin = self(), .target = peer, .kind = kind, .payload = std::move(payload)};
  return direct_.Send(hop, kForwardMessage, message.Encode());
}

// --- At the relay ---

absl::StatusOr<Envelope> RelayNetwork::Admit(NodeId sender, const std::string& bytes) {
  ASSIGN_OR_RETURN(Envelope envelope, Envelope::Decode(bytes));
  if (envelope.origin != sender || !routes_.Covers(sender) || !routes_.Covers(envelope.target)) {
    return absl::UnavailableError(
        absl::StrCat("node ", self().value(), " forwards only between members of its cluster"));
  }
  forwarded_.Add();
  return envelope;
}

Task<Reply> RelayNetwork::ForwardCall(NodeId caller, std::string bytes) {
  CO_ASSIGN_OR_RETURN(const Envelope call, Admit(caller, bytes));
  // The upper limit keeps the deadline from overflowing.
  if (call.timeout <= Duration(0) || call.timeout > Duration::max() / 2) {
    co_return absl::InvalidArgumentError("the timeout of a relayed call is out of range");
  }
  co_return co_await direct_.Call(call.target, TwinOf(call.method), std::move(bytes), call.timeout,
                                  call.lane);
}

void RelayNetwork::ForwardMessage(NodeId sender, std::string bytes) {
  const absl::StatusOr<Envelope> message = Admit(sender, bytes);
  if (!message.ok()) return;
  // A message that does not fit into the queue is lost, and its protocol sends it again.
  direct_.Send(message->target, TwinOf(message->kind), std::move(bytes)).IgnoreError();
}

// --- At the target ---

Network::Registration RelayNetwork::Serve(std::string method, Executor* executor,
                                          CallHandler handler) {
  if (method != open_method_) {
    handler = [this, inner = std::move(handler)](NodeId caller, std::string request) {
      return fence_.Stops(caller) ? RefuseRemoved(caller) : inner(caller, std::move(request));
    };
  }
  Registration twin =
      direct_.Serve(TwinOf(method), executor, [node = self(), handler](NodeId, std::string bytes) {
        return DeliverCall(node, &handler, std::move(bytes));
      });
  return Both(direct_.Serve(std::move(method), executor, std::move(handler)), std::move(twin));
}

Network::Registration RelayNetwork::Receive(MessageKind kind, Executor* executor,
                                            MessageHandler handler) {
  handler = [this, inner = std::move(handler)](NodeId sender, std::string payload) {
    if (!fence_.Stops(sender)) inner(sender, std::move(payload));
  };
  Registration twin = direct_.Receive(TwinOf(kind), executor,
                                      [node = self(), handler](NodeId, const std::string& bytes) {
                                        absl::StatusOr<Envelope> message = OpenAt(node, bytes);
                                        if (message.ok())
                                          handler(message->origin, std::move(message->payload));
                                      });
  return Both(direct_.Receive(kind, executor, std::move(handler)), std::move(twin));
}

}  // namespace runtime
