// MessageSender: the one-way messages, and the calls of the shared lane, from this node to one peer.
//
// Place:       one per peer, owned by the network. Each side of a pair sends on a connection that it opened itself, so
//              each has its own queue, back-pressure and reconnection.
// States:      idle -> connecting -> connected -> (broken) waiting -> connecting ... The first Send() or Call() leaves
//              idle; from then on the connection is kept open for good.
// Order:       as sent, on one connection. What its loop has ready goes first, and what was sent meanwhile goes in the
//              same batch; so does all that gathers while a batch is being written.
// Calls:       a request goes with the messages, numbered; the reply comes back on the same connection. So when that
//              breaks, every call whose request it had taken ends with UNAVAILABLE, and no reply can be lost in any other
//              way. When an attempt fails, so does every call that waits for it, and every new one until the next attempt.
// Loss:        messages are written only when the peer has answered, and wait in the queue otherwise. What a connection had
//              taken when it broke may be lost.
// Bound:       queued and in flight together; past that Send() and Call() refuse.
// Reconnects:  after a delay that doubles from kRetryDelayMin to kRetryDelayMax, drawn between half of it and all of it,
//              so that nodes do not come back in step.
// Concurrency: the public functions may be called from any thread; the rest is its loop's.
#ifndef RUNTIME_REAL_MESSAGE_SENDER_H_
#define RUNTIME_REAL_MESSAGE_SENDER_H_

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
#include "runtime/blocking.h"
#include "runtime/event.h"
#include "runtime/log.h"
#include "runtime/network.h"
#include "runtime/real/byte_budget.h"
#include "runtime/real/loop.h"
#include "runtime/real/network_metrics.h"
#include "runtime/real/peer_stream.h"
#include "runtime/task_scope.h"

namespace isochron::runtime {
class Batch;
}

namespace real {

// What all senders of one node share; outlives them.
struct MessageSenderContext {
  const Introduction* self;
  NetworkMetrics* metrics;
  runtime::Log* log;
  runtime::Blocking* blocking;  // Looks up names.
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

  // Sends the call's request. Ends the call, which then wakes its waiter, when its reply comes or
  // cannot come any more.
  void Call(std::shared_ptr<SharedCall> call);
  // Nobody waits for the call any more: it need not end, and the peer may stop.
  void Abandon(std::shared_ptr<SharedCall> call);

  runtime::NodeId peer() const { return peer_; }
  // Of the current connection; kUnknown while there is none.
  Protection protection() const { return protection_; }

  // Goes on with the peer at its new address.
  void Redirect(std::string address);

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
    bool sent = false;  // On the connection that there is.
  };
  using Calls = std::vector<std::shared_ptr<SharedCall>>;

  static size_t Cost(const Queued& queued);
  absl::Status DoesNotFit(const char* what, size_t bytes) const;
  bool IsHere() const { return runtime::Executor::CurrentOrNull() == loop_; }

  // The loop's:
  void Push(Queued queued);
  void Begin(std::shared_ptr<SharedCall> call);
  void Forget(const SharedCall& call);

  // The life of the sender: one connection after the other.
  runtime::Task<void> Run();
  // A connection, from its first attempt to its end, and why it ended.
  runtime::Task<absl::Status> ConnectAndConverse(std::string address);
  runtime::Task<absl::Status> WriteBatches(PeerStream* stream);
  runtime::Task<absl::Status> ReadReplies(PeerStream* stream);

  // What goes in the next batch, and the bytes of the budget that it holds.
  size_t FillBatch(isochron::runtime::Batch* batch);
  void Add(Queued queued, isochron::runtime::Batch* batch);
  void Replied(isochron::runtime::Batch* replies);
  // The connection, or the attempt to have one, is over: so are the calls that it had taken, or all.
  void Ended(const std::string& address, const std::string& reason);
  void DropWhatIsOver();
  // Whether it concerns a call that has ended.
  bool IsOver(const Queued& queued) const;
  // Counts the calls, which have their results, and wakes who waits.
  void EndCalls(Calls calls);
  void Count(const SharedCall& call, bool ok);

  const MessageSenderContext* const shared_;
  Loop* const loop_;
  const runtime::NodeId peer_;
  ByteBudget budget_;
  std::atomic<uint64_t> calls_made_ = 0;
  std::atomic<Protection> protection_ = Protection::kUnknown;

  // The loop's:
  std::string address_;
  std::deque<Queued> queue_;
  runtime::Event queued_;  // Set while queue_ is not empty.
  // Those that have not ended, by their numbers.
  absl::btree_map<uint64_t, PendingCall> calls_;
  bool connected_ = false;
  int failures_ = 0;                         // Attempts since the last connection.
  std::string unreachable_;                  // Why the last attempt failed, until the next one.
  runtime::CancelScope* attempt_ = nullptr;  // While there is one.
  std::optional<runtime::TaskScope> tasks_;  // From the first message on.
};

}  // namespace real

#endif  // RUNTIME_REAL_MESSAGE_SENDER_H_
