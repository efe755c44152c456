// MessageSender: sends this node's one-way messages and shared-lane calls to one peer.
//
// Place:       one per peer and loop, owned by the network. It opens a connection of its own,
//              so each direction has its own queue, back-pressure and reconnection.
// States:      idle -> connecting -> connected -> (broken) waiting -> connecting ...
//              The first Send() or Call() leaves idle. After that the sender always reconnects.
// Order:       messages on one connection keep their order. The loop's other ready work runs before
//              a batch is built, so its messages join the batch. Messages queued during a write
//              form the next batch.
// Calls:       a numbered request travels with the messages, and its reply returns on the same
//              connection. A reply is thus lost only if the connection breaks, and then every call
//              sent on it fails with UNAVAILABLE. A failed connection attempt fails all waiting
//              calls, and all new calls until the next attempt. So does an attempt that takes
//              longer than kConnectTimeout, but it goes on: the peer may only be slow.
// Loss:        messages stay queued until the handshake completes. Messages already written to a
//              connection may be lost when it breaks.
// Bound:       queued and in-flight bytes share one limit, beyond which Send() and Call() fail.
// Reconnects:  the delay doubles from kRetryDelayMin to kRetryDelayMax. Jitter shortens it by up to
//              half, so that nodes do not reconnect in lockstep. A sign of life ends the delay.
// Concurrency: the public functions are thread-safe. Everything else runs on the sender's loop.
#ifndef RUNTIME_REAL_NETWORK_MESSAGE_SENDER_H_
#define RUNTIME_REAL_NETWORK_MESSAGE_SENDER_H_

#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/metrics/log.h"
#include "runtime/real/network/byte_budget.h"
#include "runtime/real/network/network_metrics.h"
#include "runtime/real/network/peer_stream.h"
#include "runtime/real/threads/loop.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/task_scope.h"
#include "runtime/world/blocking.h"
#include "runtime/world/network.h"

namespace isochron::runtime {
class Batch;
}

namespace real {

// State shared by all senders of a node. It outlives them.
struct MessageSenderContext {
  const Introduction* self;
  NetworkMetrics* metrics;
  runtime::Log* log;
  runtime::Blocking* blocking;  // Runs DNS look-ups.
  size_t queue_bytes_max;
  size_t batch_bytes_max;
};

struct SharedCall;

class MessageSender final {
 public:
  MessageSender(const MessageSenderContext* shared, Loop* loop, runtime::NodeId peer,
                std::string address);

  absl::Status Send(runtime::MessageKind kind, std::string payload);
  runtime::Task<absl::Status> Writable() { return budget_.HalfFree(); }

  // Sends the request. Wakes the call's waiter when the reply arrives or can no longer arrive.
  void Call(std::shared_ptr<SharedCall> call);
  // Drops a call whose caller has stopped waiting, and asks the peer to cancel the handler.
  void Abandon(std::shared_ptr<SharedCall> call);

  runtime::NodeId peer() const { return peer_; }
  // The protection of the current connection, or kUnknown while disconnected.
  Protection protection() const { return protection_; }

  // Reconnects to the peer at a new address.
  void Redirect(std::string address);
  // Skips the delay before the next connection attempt. New calls wait for that attempt.
  void ReconnectNow();

 private:
  struct OneWay {
    runtime::MessageKind kind;
    std::string payload;
  };
  struct CancelledCall {
    uint64_t number;
  };
  using Queued = std::variant<OneWay, std::shared_ptr<SharedCall>, CancelledCall>;
  struct PendingCall {
    std::shared_ptr<SharedCall> call;
    bool sent = false;  // Whether the request was written to the current connection.
  };
  using Calls = std::vector<std::shared_ptr<SharedCall>>;

  static size_t Cost(const Queued& queued);
  absl::Status DoesNotFit(const char* what, size_t bytes) const;
  bool IsHere() const { return runtime::Executor::CurrentOrNull() == loop_; }

  // These run only on the sender's loop.
  void Push(Queued queued);
  void Begin(std::shared_ptr<SharedCall> call);
  void Forget(const SharedCall& call);

  // The sender's main task: connects, and reconnects after each failure.
  runtime::Task<void> Run();
  // Opens one connection and uses it until it fails. Returns the error.
  runtime::Task<absl::Status> ConnectAndConverse(std::string address);
  // Runs beside a connection attempt, and fails the calls that have waited too long for it.
  runtime::Task<absl::StatusOr<std::unique_ptr<PeerStream>>> FailCallsWhileOverdue(
      std::string address);
  runtime::Task<absl::Status> WriteBatches(PeerStream* stream);
  runtime::Task<absl::Status> ReadReplies(PeerStream* stream);

  // Moves queued items into `batch`, and returns the budget bytes that they hold.
  size_t FillBatch(isochron::runtime::Batch* batch);
  void Add(Queued queued, isochron::runtime::Batch* batch);
  void Replied(isochron::runtime::Batch* replies);
  // Fails the calls sent on a broken connection, or all calls after a failed connection attempt.
  void Ended(const std::string& address, const std::string& reason);
  void FailCalls(const std::string& why, bool unsent_too);
  void DropWhatIsOver();
  // Whether `queued` belongs to a call that has already ended.
  bool IsOver(const Queued& queued) const;
  // Updates the metrics and wakes the callers. The results must already be set.
  void EndCalls(Calls calls);
  void Count(const SharedCall& call, bool ok);

  const MessageSenderContext* const shared_;
  Loop* const loop_;
  const runtime::NodeId peer_;
  ByteBudget budget_;
  std::atomic<uint64_t> calls_made_ = 0;
  std::atomic<Protection> protection_ = Protection::kUnknown;

  // Accessed only on the sender's loop:
  std::string address_;
  std::deque<Queued> queue_;
  runtime::Event queued_;  // Set while queue_ is not empty.
  // The pending calls, by call number.
  absl::btree_map<uint64_t, PendingCall> calls_;
  bool connected_ = false;
  int failures_ = 0;  // Failures since the last successful connect.
  // The error of the last connection attempt. Cleared when the next attempt starts.
  std::string unreachable_;
  runtime::Event reconnect_now_;
  runtime::CancelScope* attempt_ = nullptr;  // Cancels the current connection or attempt, if any.
  std::optional<runtime::TaskScope> tasks_;  // Created when the first item is queued.
};

}  // namespace real

#endif  // RUNTIME_REAL_NETWORK_MESSAGE_SENDER_H_
