// SimulatedNetwork: the network endpoint of one incarnation of a node. See runtime/world/network.h
// for the guarantees and links.h for the faults.
//
// Calls:       request, reply and cancellation are one transmission each. After a lost request or
//              reply, the caller times out or gets UNAVAILABLE, with equal probability. A call to a
//              peer that is down gets UNAVAILABLE, or no response if the machine lost power. A
//              broken connection cancels the handler. Both lanes behave alike.
// Crash:       Crash() destroys the handlers' tasks before the program is destroyed. It sends no
//              replies; the Wire notifies the callers.
#ifndef RUNTIME_SIMULATED_SIMULATED_NETWORK_H_
#define RUNTIME_SIMULATED_SIMULATED_NETWORK_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "runtime/metrics/metrics.h"
#include "runtime/simulated/completion.h"
#include "runtime/simulated/message_stream.h"
#include "runtime/simulated/wire.h"
#include "runtime/world/clocks.h"
#include "runtime/world/network.h"

namespace simulated {

struct NetworkLimits {
  // The limit on incoming calls in progress at one node, from all peers together.
  size_t calls_max = 10'000;
  StreamLimits stream = {};
};

// Identifies a call across all nodes and restarts.
struct CallKey {
  NodeId caller;
  uint64_t incarnation = 0;
  uint64_t number = 0;

  friend auto operator<=>(const CallKey&, const CallKey&) = default;
};

class SimulatedNetwork final : public runtime::Network {
 public:
  SimulatedNetwork(Wire* wire, NodeId self, uint64_t incarnation, NetworkLimits limits,
                   runtime::Clocks* clocks, runtime::Metrics* metrics,
                   SimulatedExecutor* first_loop);
  ~SimulatedNetwork() override;

  // Implements the runtime::Network interface.
  NodeId self() const override { return self_; }
  void SetPeer(NodeId, std::string) override {}
  runtime::Task<absl::StatusOr<std::string>> Call(NodeId peer, std::string method,
                                                  std::string request, Duration timeout,
                                                  runtime::Lane lane) override;
  Registration Serve(std::string method, runtime::Executor* executor, CallHandler handler) override;
  absl::Status Send(NodeId peer, runtime::MessageKind kind, std::string payload) override;
  runtime::Task<absl::Status> Writable(NodeId peer) override;
  Registration Receive(runtime::MessageKind kind, runtime::Executor* executor,
                       MessageHandler handler) override;
  void SetClockStamper(runtime::ClockStamper* stamper) override { stamper_ = stamper; }

  // The Wire calls these, outside all executors, to deliver traffic and failures.
  uint64_t incarnation() const { return incarnation_; }
  void RequestArrived(CallKey key, std::string method, std::string request, Duration timeout,
                      runtime::ClockStamp stamp);
  void CancelArrived(CallKey key);
  void ReplyArrived(uint64_t number, absl::StatusOr<std::string> result, runtime::ClockStamp stamp);
  void CallFailed(uint64_t number, absl::Status status);
  void ConnectionBroke(NodeId peer, MonotonicTime broken_at);
  void BatchArrived(NodeId sender, runtime::ClockStamp stamp, std::vector<OneWayMessage> batch);

  // Called by NodeWorld.
  void SetPaused(bool paused);
  // Destroys all running handlers, each on its own executor, which must have crashed already.
  void Crash();

 private:
  class OutgoingCall;
  struct Reply {
    absl::StatusOr<std::string> result;
    // Unset if the result is a local error and not the peer's reply.
    std::optional<runtime::ClockStamp> stamp;
  };
  struct Pending {
    NodeId peer;
    MonotonicTime sent_at;
    Completion<Reply> reply;
  };
  struct ServedMethod;
  class ServedCall;
  struct MessageReceiver;

  std::shared_ptr<MessageStream> StreamTo(NodeId peer);
  runtime::ClockStamp Stamp() const;
  void Observe(NodeId peer, runtime::ClockStamp stamp, std::optional<MonotonicTime> read_after);
  void SendRequest(CallKey key, NodeId peer, std::string method, std::string request,
                   Duration timeout);
  void SendReply(CallKey key, absl::StatusOr<std::string> result);
  void SendCancel(CallKey key, NodeId peer);
  // Reports a failed transmission to the calling node, which may be this one.
  static void TellCaller(Wire* wire, CallKey key, NodeId peer, Wire::Fate fate);
  static runtime::Task<void> RunHandler(ServedCall* call, std::string request, Duration timeout);
  void Unserve(const std::string& method);
  void RecordCall(Happened what, const char* word, CallKey key, NodeId peer,
                  absl::string_view method, absl::string_view bytes);

  Wire& wire_;
  const NodeId self_;
  const uint64_t incarnation_;
  const NetworkLimits limits_;
  runtime::Clocks& clocks_;
  runtime::Counter& without_handler_;
  // As on a real node, these leave out what a node sends to itself.
  runtime::Counter& calls_;
  runtime::Counter& calls_served_;
  runtime::Counter& messages_sent_;
  runtime::Counter& messages_received_;
  SimulatedExecutor& first_loop_;
  runtime::ClockStamper* stamper_ = nullptr;
  bool paused_ = false;

  uint64_t calls_made_ = 0;
  std::map<uint64_t, Pending> pending_;  // This node's outgoing calls, by call number.
  std::map<std::string, std::shared_ptr<ServedMethod>> served_methods_;
  std::map<CallKey, std::unique_ptr<ServedCall>> served_calls_;  // At most calls_max.
  std::map<runtime::MessageKind, std::shared_ptr<MessageReceiver>> receivers_;
  std::map<NodeId, std::shared_ptr<MessageStream>> streams_;
};

}  // namespace simulated

#endif  // RUNTIME_SIMULATED_SIMULATED_NETWORK_H_
