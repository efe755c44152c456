// Network: communication between nodes, by unary calls with deadlines and batched one-way messages.
//
// Place:       one per World. Method names have the form of gRPC paths
//              ("/isochron.txn.Participant/Prepare"), and payloads are serialised messages. A real
//              node also accepts calls from any gRPC client. runtime/world/rpc.h adds typed calls.
// Calls:       Call() returns the reply, the handler's error, DEADLINE_EXCEEDED, UNAVAILABLE (the
//              peer is unreachable or the connection broke; the handler may or may not have run),
//              UNIMPLEMENTED, or RESOURCE_EXHAUSTED (the peer has too many calls in progress). The
//              handler runs under the caller's deadline and is cancelled with the caller.
// Lanes:       a call travels alone (its own lane) or in the message batches (the shared lane),
//              with the same semantics and handlers. The shared lane is cheaper for frequent calls.
//              It uses the peer's message queue, so a slow receiver delays it and a full queue
//              returns RESOURCE_EXHAUSTED. Calls are unordered on both lanes.
// Messages:    each loop has one ordered stream to each peer. When the stream is free, the queued
//              messages are sent as one batch. A message may be lost, and in simulation also
//              duplicated or reordered, so protocols must resend. A slow receiver applies
//              back-pressure: Send() returns RESOURCE_EXHAUSTED once `queue_bytes_max` bytes are
//              queued, and Writable() waits for space.
// Self:        a node's calls and messages to itself bypass the network and are never lost.
// Concurrency: any executor of the node. Replies arrive on the caller's executor. Handlers run on
//              the executor they were registered with.
#ifndef RUNTIME_WORLD_NETWORK_H_
#define RUNTIME_WORLD_NETWORK_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/strong_id.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"

namespace runtime {

class HostTable;

// The type of a one-way message. Each layer that sends messages defines its own constants.
using MessageKind = StrongId<struct MessageKindTag, uint32_t>;

// The sender's clock interval, attached to every call, reply and batch (TT-CONTRADICTION). The
// network only carries it; truetime/ produces and checks it.
struct ClockStamp {
  Timestamp earliest = Timestamp::Min();
  Timestamp latest = Timestamp::Max();
};

// Produces outgoing clock stamps and checks incoming ones. Must be thread-safe.
class ClockStamper {
 public:
  virtual ~ClockStamper() = default;

  virtual ClockStamp Stamp() = 0;

  // Reports a stamp that `peer` read from its clock in the past. For a reply, `read_after` is this
  // node's raw clock at the start of the call; the peer read the stamp after that.
  virtual void Observe(NodeId peer, ClockStamp stamp, std::optional<MonotonicTime> read_after) = 0;
};

// How a call is transported. The simulated world treats both lanes alike.
enum class Lane : uint8_t {
  // A separate gRPC call. For large or rare calls, and for callers that are not nodes.
  kOwn,
  // For small calls that are made often: the request travels in the batches of messages to the
  // peer, and its reply in batches that come back on the same stream.
  kShared,
};

class Network {
 public:
  // `caller` is the calling node, or 0 for a client that is not a node.
  using CallHandler =
      std::function<Task<absl::StatusOr<std::string>>(NodeId caller, std::string request)>;
  // Handles a message on the handler's executor. It must not wait, so it passes slow work to a
  // bounded queue.
  using MessageHandler = std::function<void(NodeId sender, std::string payload)>;

  // Unregisters a handler when destroyed, which must happen on the handler's executor. Calls in
  // progress are cancelled, and their tasks are destroyed in the executor's next turn. Destroy it
  // before the objects that the handler uses, or after the executor's tasks have ended.
  class Registration {
   public:
    Registration() = default;
    explicit Registration(std::function<void()> undo) : undo_(std::move(undo)) {}
    Registration(Registration&& other) noexcept : undo_(std::exchange(other.undo_, nullptr)) {}
    Registration& operator=(Registration&& other) noexcept {
      std::swap(undo_, other.undo_);
      return *this;
    }
    ~Registration() {
      if (undo_) undo_();
    }

   private:
    std::function<void()> undo_;
  };

  virtual ~Network() = default;

  virtual NodeId self() const = 0;

  // Sets or replaces a peer's address ("host:port"). The simulated world ignores addresses.
  virtual void SetPeer(NodeId peer, std::string address) = 0;

  // Calls `method` ("/package.Service/Method") at `peer`. `timeout` > 0.
  virtual Task<absl::StatusOr<std::string>> Call(NodeId peer, std::string method,
                                                 std::string request, Duration timeout,
                                                 Lane lane = Lane::kOwn) = 0;

  // Serves `method` on `executor`. CHECKs that it has no handler yet.
  [[nodiscard]] virtual Registration Serve(std::string method, Executor* executor,
                                           CallHandler handler) = 0;

  // Queues a message for `peer`. OK means queued, not received. Returns RESOURCE_EXHAUSTED if the
  // queue is full, and NOT_FOUND if the peer is unknown.
  virtual absl::Status Send(NodeId peer, MessageKind kind, std::string payload) = 0;

  // Waits until the queue to `peer` is at most half full.
  virtual Task<absl::Status> Writable(NodeId peer) = 0;

  // Hands messages of `kind` to `handler` on `executor`. CHECKs that the kind has no handler yet.
  // Messages of a kind without a handler are dropped and counted.
  [[nodiscard]] virtual Registration Receive(MessageKind kind, Executor* executor,
                                             MessageHandler handler) = 0;

  // The measured round trip to the farthest peer, from which timeouts derive (NET-DISTANCE). It is
  // 0 unless the network measures it, as RelayNetwork does.
  virtual Duration round_trip() const { return {}; }

  // Where calls for a group go within a node. It is null if every node has one host. RelayNetwork
  // has a table.
  virtual HostTable* hosts() { return nullptr; }

  // Installs the clock stamper. It must outlive the network, or be replaced by null first.
  virtual void SetClockStamper(ClockStamper* stamper) = 0;
};

}  // namespace runtime

#endif  // RUNTIME_WORLD_NETWORK_H_
