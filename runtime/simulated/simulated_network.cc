#include "runtime/simulated/simulated_network.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/check.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/tear_down.h"

namespace simulated {
namespace {

using runtime::Task;

SimulatedExecutor* ToSimulated(runtime::Executor* executor) {
  return static_cast<SimulatedExecutor*>(executor);
}

}  // namespace

struct SimulatedNetwork::ServedMethod {
  std::string name;
  SimulatedExecutor* executor;
  CallHandler handler;
};

struct SimulatedNetwork::MessageReceiver {
  SimulatedExecutor* executor;
  MessageHandler handler;
  bool registered = true;
};

// The server side of a call. It lives on the handler's executor until the handler's task ends.
class SimulatedNetwork::ServedCall final : public runtime::internal::TaskObserver {
 public:
  ServedCall(SimulatedNetwork* its_network, CallKey its_key,
             std::shared_ptr<ServedMethod> its_method, MonotonicTime now)
      : network(*its_network), key(its_key), method(std::move(its_method)), arrived_at(now) {}

  void Start(std::string request, Duration timeout) {
    started = true;
    task_ = RunHandler(this, std::move(request), timeout);
    task_.Start(&cancel, this);
  }

  SimulatedNetwork& network;
  const CallKey key;
  const std::shared_ptr<ServedMethod> method;
  const MonotonicTime arrived_at;
  bool started = false;
  runtime::CancelScope cancel;

 private:
  void TaskEnded() override { network.served_calls_.erase(key); }

  Task<void> task_;
};

// The client side of a call, in the caller's frame. Destroying it before the reply arrives cancels
// the handler.
class SimulatedNetwork::OutgoingCall {
 public:
  OutgoingCall(SimulatedNetwork* network, NodeId peer)
      : network_(*network),
        peer_(peer),
        key_{network->self_, network->incarnation_, ++network->calls_made_},
        pending_(network->pending_[key_.number]) {
    pending_.peer = peer;
    pending_.sent_at = network->wire_.scheduler().now();
  }
  OutgoingCall(const OutgoingCall&) = delete;
  OutgoingCall& operator=(const OutgoingCall&) = delete;
  ~OutgoingCall() {
    const bool answered = pending_.reply.is_set();
    network_.pending_.erase(key_.number);
    if (!answered && !runtime::Executor::Current().crashing()) network_.SendCancel(key_, peer_);
  }

  CallKey key() const { return key_; }
  Reply TakeReply() { return pending_.reply.Take(); }
  Task<absl::Status> Wait() { co_return co_await pending_.reply.Wait(); }

 private:
  SimulatedNetwork& network_;
  const NodeId peer_;
  const CallKey key_;
  Pending& pending_;
};

SimulatedNetwork::SimulatedNetwork(Wire* wire, NodeId self, uint64_t incarnation,
                                   NetworkLimits limits, runtime::Clocks* clocks,
                                   runtime::Metrics* metrics, SimulatedExecutor* first_loop)
    : wire_(*wire),
      self_(self),
      incarnation_(incarnation),
      limits_(limits),
      clocks_(*clocks),
      without_handler_(metrics->GetCounter("isochron_messages_without_handler_total",
                                           "One-way messages of a kind that nobody takes", {})),
      calls_(metrics->GetCounter("isochron_calls_total", "Calls made to other nodes", {})),
      calls_served_(metrics->GetCounter("isochron_calls_served_total",
                                        "Calls from other nodes given to a handler", {})),
      messages_sent_(metrics->GetCounter("isochron_messages_sent_total",
                                         "One-way messages put on the wire", {})),
      messages_received_(metrics->GetCounter("isochron_messages_received_total",
                                             "One-way messages that arrived", {})),
      first_loop_(*first_loop) {
  wire_.Attach(self_, this);
}

SimulatedNetwork::~SimulatedNetwork() { CHECK(served_calls_.empty() && pending_.empty()); }

Task<absl::StatusOr<std::string>> SimulatedNetwork::Call(NodeId peer, std::string method,
                                                         std::string request, Duration timeout,
                                                         runtime::Lane) {
  CHECK_GT(timeout.count(), 0);
  // The endpoint is destroyed in a crash, so only this node's own tasks may wait on it.
  CHECK_EQ(ToSimulated(&runtime::Executor::Current())->node(), self_);
  if (!wire_.Knows(peer)) {
    co_return absl::NotFoundError(absl::StrCat("node ", peer.value(), " is not known here"));
  }
  if (peer != self_) calls_.Add();
  OutgoingCall call(this, peer);
  const MonotonicTime asked = clocks_.Raw();
  SendRequest(call.key(), peer, method, std::move(request), timeout);
  const absl::Status waited = co_await runtime::WithTimeout(timeout, call.Wait());
  if (absl::IsDeadlineExceeded(waited)) {
    co_return absl::DeadlineExceededError(
        absl::StrCat("node ", peer.value(), " did not answer ", method, " in time"));
  }
  if (!waited.ok()) co_return waited;
  Reply reply = call.TakeReply();
  if (reply.stamp.has_value()) Observe(peer, *reply.stamp, asked);
  co_return std::move(reply.result);
}

runtime::Network::Registration SimulatedNetwork::Serve(std::string method,
                                                       runtime::Executor* executor,
                                                       CallHandler handler) {
  auto served = std::make_shared<ServedMethod>(
      ServedMethod{method, ToSimulated(executor), std::move(handler)});
  CHECK(served_methods_.emplace(method, std::move(served)).second)
      << method << " is served already";
  return Registration([this, method] { Unserve(method); });
}

void SimulatedNetwork::Unserve(const std::string& method) {
  const auto node = served_methods_.extract(method);
  const std::shared_ptr<ServedMethod> served = node.mapped();
  const absl::Status reason = absl::UnavailableError(absl::StrCat(method, " is no longer served"));
  const auto end_calls = [this, served, reason](bool those_started) {
    const runtime::TearDown tear_down;
    for (auto next = served_calls_.begin(); next != served_calls_.end();) {
      const auto call = next++;
      if (call->second->method != served || call->second->started != those_started) continue;
      SendReply(call->first, reason);
      served_calls_.erase(call);
    }
  };
  end_calls(/*those_started=*/false);
  // Handlers may still end by themselves in this turn; in the next one they are destroyed.
  served->executor->Do([&] {
    for (auto& [key, call] : served_calls_) {
      if (call->method == served) call->cancel.Cancel(reason);
    }
  });
  served->executor->Post([end_calls] { end_calls(/*those_started=*/true); });
}

absl::Status SimulatedNetwork::Send(NodeId peer, runtime::MessageKind kind, std::string payload) {
  if (!wire_.Knows(peer)) {
    return absl::NotFoundError(absl::StrCat("node ", peer.value(), " is not known here"));
  }
  absl::Status queued = StreamTo(peer)->Send(kind, std::move(payload));
  if (queued.ok() && peer != self_) messages_sent_.Add();
  return queued;
}

Task<absl::Status> SimulatedNetwork::Writable(NodeId peer) {
  if (!wire_.Knows(peer)) {
    co_return absl::NotFoundError(absl::StrCat("node ", peer.value(), " is not known here"));
  }
  co_return co_await MessageStream::Writable(StreamTo(peer));
}

runtime::Network::Registration SimulatedNetwork::Receive(runtime::MessageKind kind,
                                                         runtime::Executor* executor,
                                                         MessageHandler handler) {
  auto receiver =
      std::make_shared<MessageReceiver>(MessageReceiver{ToSimulated(executor), std::move(handler)});
  CHECK(receivers_.emplace(kind, receiver).second)
      << "message kind " << kind << " has a handler already";
  return Registration([this, kind, receiver] {
    receiver->registered = false;
    receivers_.erase(kind);
  });
}

std::shared_ptr<MessageStream> SimulatedNetwork::StreamTo(NodeId peer) {
  std::shared_ptr<MessageStream>& stream = streams_[peer];
  if (stream == nullptr) {
    stream = std::make_shared<MessageStream>(&wire_, self_, peer, limits_.stream,
                                             [this] { return Stamp(); });
    stream->SetPaused(paused_);
  }
  return stream;
}

runtime::ClockStamp SimulatedNetwork::Stamp() const {
  return stamper_ == nullptr ? runtime::ClockStamp() : stamper_->Stamp();
}

void SimulatedNetwork::Observe(NodeId peer, runtime::ClockStamp stamp,
                               std::optional<MonotonicTime> read_after) {
  const bool says_nothing = stamp.earliest == Timestamp::Min() && stamp.latest == Timestamp::Max();
  if (stamper_ == nullptr || peer == self_ || says_nothing) return;
  stamper_->Observe(peer, stamp, read_after);
}

void SimulatedNetwork::SendRequest(CallKey key, NodeId peer, std::string method,
                                   std::string request, Duration timeout) {
  RecordCall(Happened::kSent, "call", key, peer, method, request);
  if (TraceSink* const sink = wire_.recorder().sink())
    sink->Departed({Traffic::Kind::kRequest, self_, peer, key.number, request, method});
  const Duration transmission =
      peer == self_ ? 0ns : wire_.links().TransmissionTime(self_, peer, request.size());
  wire_.Transmit(
      {.from = self_, .to = peer, .extra_delay = transmission},
      [key, method = std::move(method), request = std::move(request), timeout,
       stamp = Stamp()](SimulatedNetwork& server) mutable {
        server.RequestArrived(key, std::move(method), std::move(request), timeout, stamp);
      },
      [wire = &wire_, key, peer](Wire::Fate fate) { TellCaller(wire, key, peer, fate); });
}

void SimulatedNetwork::SendReply(CallKey key, absl::StatusOr<std::string> result) {
  // As with gRPC, only an error's code and message are sent. Status payloads would also break
  // determinism, because their print order depends on memory addresses.
  if (!result.ok()) result = absl::Status(result.status().code(), result.status().message());
  const std::string content =
      result.ok() ? *result
                  : absl::StrCat(result.status().code(), std::string(result.status().message()));
  RecordCall(Happened::kSent, result.ok() ? "reply" : "error", key, key.caller, "", content);
  if (TraceSink* const sink = wire_.recorder().sink()) {
    sink->Departed({result.ok() ? Traffic::Kind::kReply : Traffic::Kind::kError, self_, key.caller,
                    key.number, result.ok() ? *result : result.status().message()});
  }
  const Duration transmission =
      key.caller == self_ ? 0ns : wire_.links().TransmissionTime(self_, key.caller, content.size());
  const uint64_t to_incarnation = key.incarnation;
  wire_.Transmit(
      {.from = self_, .to = key.caller, .extra_delay = transmission},
      [key, to_incarnation, self = self_, result = std::move(result),
       stamp = Stamp()](SimulatedNetwork& caller) mutable {
        if (caller.incarnation() != to_incarnation) return;
        if (TraceSink* const sink = caller.wire_.recorder().sink()) {
          sink->Arrived({result.ok() ? Traffic::Kind::kReply : Traffic::Kind::kError, self,
                         key.caller, key.number, ""});
        }
        caller.ReplyArrived(key.number, std::move(result), stamp);
      },
      [wire = &wire_, key, self = self_](Wire::Fate fate) {
        // A refused reply needs no action, because the caller has crashed.
        if (fate == Wire::Fate::kLost) TellCaller(wire, key, self, fate);
      });
}

void SimulatedNetwork::SendCancel(CallKey key, NodeId peer) {
  RecordCall(Happened::kSent, "cancel", key, peer, "", "");
  wire_.Transmit(
      {.from = self_, .to = peer}, [key](SimulatedNetwork& server) { server.CancelArrived(key); },
      [](Wire::Fate) {});
}

void SimulatedNetwork::TellCaller(Wire* wire, CallKey key, NodeId peer, Wire::Fate fate) {
  Links& links = wire->links();
  Duration after = links.DrawDelay(peer, key.caller, wire->scheduler().now());
  if (fate == Wire::Fate::kRefused) {
    if (!links.Reaches(peer, key.caller)) return;
  } else {
    // Half of the time the caller detects a broken connection. Otherwise it waits for its deadline.
    if (links.random().Chance(0.5)) return;
    after += links.random().Exponential(200ms);
  }
  wire->scheduler().After(after, [wire, key, peer, fate] {
    SimulatedNetwork* const caller = wire->Endpoint(key.caller, key.incarnation);
    if (caller == nullptr) return;
    const char* const why =
        fate == Wire::Fate::kRefused ? " refuses connections" : ": the connection broke";
    caller->CallFailed(key.number,
                       absl::UnavailableError(absl::StrCat("node ", peer.value(), why)));
  });
}

void SimulatedNetwork::RequestArrived(CallKey key, std::string method, std::string request,
                                      Duration timeout, runtime::ClockStamp stamp) {
  RecordCall(Happened::kReceived, "serve", key, key.caller, method, request);
  if (TraceSink* const sink = wire_.recorder().sink())
    sink->Arrived({Traffic::Kind::kRequest, key.caller, self_, key.number, request, method});
  const auto found = served_methods_.find(method);
  if (found == served_methods_.end()) {
    first_loop_.Post([this, key, method = std::move(method)] {
      SendReply(key, absl::UnimplementedError(
                         absl::StrCat("node ", self_.value(), " does not serve ", method)));
    });
    return;
  }
  if (served_calls_.size() >= limits_.calls_max) {
    return SendReply(key, absl::ResourceExhaustedError(absl::StrCat(
                              limits_.calls_max, " calls are under way at node ", self_.value())));
  }
  const MonotonicTime now = wire_.scheduler().now();
  served_calls_.emplace(key, std::make_unique<ServedCall>(this, key, found->second, now));
  found->second->executor->Post(
      [this, key, request = std::move(request), deadline = now + timeout, stamp]() mutable {
        Observe(key.caller, stamp, std::nullopt);
        const auto call = served_calls_.find(key);
        if (call == served_calls_.end()) return;
        if (key.caller != self_) calls_served_.Add();
        call->second->Start(std::move(request), deadline - wire_.scheduler().now());
      });
}

Task<void> SimulatedNetwork::RunHandler(ServedCall* call, std::string request, Duration timeout) {
  absl::StatusOr<std::string> result = co_await runtime::WithTimeout(
      timeout, call->method->handler(call->key.caller, std::move(request)));
  call->network.SendReply(call->key, std::move(result));
}

void SimulatedNetwork::CancelArrived(CallKey key) {
  const auto found = served_calls_.find(key);
  if (found == served_calls_.end()) return;
  found->second->method->executor->Post([this, key] {
    const auto call = served_calls_.find(key);
    if (call == served_calls_.end()) return;
    call->second->cancel.Cancel(absl::CancelledError("the caller has gone"));
  });
}

void SimulatedNetwork::ReplyArrived(uint64_t number, absl::StatusOr<std::string> result,
                                    runtime::ClockStamp stamp) {
  const auto found = pending_.find(number);
  if (found != pending_.end()) found->second.reply.Set({std::move(result), stamp});
}

void SimulatedNetwork::CallFailed(uint64_t number, absl::Status status) {
  const auto found = pending_.find(number);
  if (found != pending_.end()) found->second.reply.Set({std::move(status), std::nullopt});
}

void SimulatedNetwork::ConnectionBroke(NodeId peer, MonotonicTime broken_at) {
  const absl::Status status =
      absl::UnavailableError(absl::StrCat("node ", peer.value(), ": the connection broke"));
  for (auto& [number, pending] : pending_) {
    if (pending.peer == peer && pending.sent_at <= broken_at) {
      pending.reply.Set({status, std::nullopt});
    }
  }
  for (auto& [key, call] : served_calls_) {
    if (key.caller == peer && call->arrived_at <= broken_at) CancelArrived(key);
  }
}

void SimulatedNetwork::BatchArrived(NodeId sender, runtime::ClockStamp stamp,
                                    std::vector<OneWayMessage> batch) {
  bool observed = false;
  for (OneWayMessage& message : batch) {
    const auto found = receivers_.find(message.kind);
    if (found == receivers_.end()) {
      without_handler_.Add();
      continue;
    }
    found->second->executor->Post([this, sender, stamp, judge = !observed, receiver = found->second,
                                   message = std::move(message)]() mutable {
      Recorder& recorder = wire_.recorder();
      recorder.Fold(Happened::kReceived, self_.value(), HashBytes(message.payload));
      if (recorder.tracing()) {
        recorder.sink()->Arrived(
            {Traffic::Kind::kMessage, sender, self_, message.kind.value(), message.payload});
        recorder.Trace(self_, absl::StrCat("recv kind=", message.kind.value(), " from n",
                                           sender.value(), " ", message.payload.size(), "B"));
      }
      if (sender != self_) messages_received_.Add();
      if (judge) Observe(sender, stamp, std::nullopt);
      if (receiver->registered) receiver->handler(sender, std::move(message.payload));
    });
    observed = true;
  }
}

void SimulatedNetwork::SetPaused(bool paused) {
  paused_ = paused;
  for (auto& [peer, stream] : streams_) stream->SetPaused(paused);
}

void SimulatedNetwork::Crash() {
  wire_.Detach(self_);
  while (!served_calls_.empty()) {
    const auto call = served_calls_.extract(served_calls_.begin());
    call.mapped()->method->executor->Do(
        [&call] { const std::unique_ptr<ServedCall> dying = std::move(call.mapped()); });
  }
}

void SimulatedNetwork::RecordCall(Happened what, const char* word, CallKey key, NodeId peer,
                                  absl::string_view method, absl::string_view bytes) {
  Recorder& recorder = wire_.recorder();
  recorder.Fold(what, uint64_t{self_.value()} << 32 | peer.value(),
                Mix(Mix(HashBytes(method), HashBytes(bytes)), key.number));
  if (!recorder.tracing()) return;
  recorder.Trace(self_, absl::StrCat(word, " n", key.caller.value(), "/", key.number,
                                     method.empty() ? "" : " ", method, " n", peer.value(), " ",
                                     bytes.size(), "B"));
}

}  // namespace simulated
