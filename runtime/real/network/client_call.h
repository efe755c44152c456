// ClientCall: one unary call to a peer over gRPC, from the loop that awaits it.
//
//   ClientCall::Awaiter call(stub, peer, method, request, timeout, ...);
//   absl::StatusOr<std::string> reply = co_await call;
//
// Cancelling the waiting task cancels the gRPC call and the peer's handler. The wait lasts until
// gRPC completes the call, and returns the cancellation reason. Destroying the waiting frame also
// cancels the call, but does not wait for it.
#ifndef RUNTIME_REAL_NETWORK_CLIENT_CALL_H_
#define RUNTIME_REAL_NETWORK_CLIENT_CALL_H_

#include <grpcpp/channel.h>
#include <grpcpp/client_context.h>
#include <grpcpp/support/byte_buffer.h>
#include <grpcpp/support/status.h>

#include <atomic>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "runtime/real/network/network_metrics.h"
#include "runtime/real/network/wire.h"
#include "runtime/real/threads/hand_over.h"
#include "runtime/real/threads/outstanding.h"
#include "runtime/real/threads/remote_waiter.h"
#include "runtime/real/threads/stamps.h"
#include "runtime/world/clocks.h"

namespace real {

// State shared by all outgoing calls of a node. It outlives them.
struct ClientCallContext {
  runtime::NodeId self;
  runtime::Clocks* clocks;
  Stamps* stamps;
  NetworkMetrics* metrics;
  Outstanding* outstanding;
  uint64_t cluster;
};

// The called peer and the gRPC channel to it.
struct ClientCallTarget {
  runtime::NodeId peer;
  std::string address;
  bool tls;
  std::shared_ptr<grpc::Channel> channel;
};

class ClientCall final {
 public:
  ClientCall(const ClientCallContext* shared, std::shared_ptr<const ClientCallTarget> target,
             std::string method, const std::string& request);
  ClientCall(const ClientCall&) = delete;
  ClientCall& operator=(const ClientCall&) = delete;

  // Sends the request, and wakes `link` when the call completes. `call` must point to this object.
  void Start(std::shared_ptr<ClientCall> call, runtime::Duration timeout,
             std::shared_ptr<RemoteWaiter::Link> link);
  void TryCancel() { context_.TryCancel(); }

  // Returns the reply or error. Call it once, after the call has completed.
  absl::StatusOr<std::string> TakeResult();

  class Awaiter;

 private:
  // The completion callback. Runs on a gRPC thread.
  void Ended(grpc::Status status);

  const ClientCallContext* const shared_;
  const std::shared_ptr<const ClientCallTarget> target_;
  const std::string method_;
  const grpc::ByteBuffer request_;
  runtime::MonotonicTime started_;  // Read from Clocks::Raw().
  grpc::ClientContext context_;
  HandOver hand_over_;
  std::shared_ptr<ClientCall> self_;  // Keeps this object alive while gRPC uses it.
  std::shared_ptr<RemoteWaiter::Link> link_;

  // Written by Ended(), then read on the waiting loop.
  grpc::ByteBuffer reply_;
  grpc::Status status_;
  bool answered_ = false;  // Whether status_ came from the peer and not from the local gRPC.
};

class ClientCall::Awaiter final : public RemoteWaiter {
 public:
  Awaiter(std::shared_ptr<ClientCall> call, runtime::Duration timeout)
      : RemoteWaiter(&Loop::Current()), call_(std::move(call)), timeout_(timeout) {}
  ~Awaiter() {
    if (waiting()) call_->TryCancel();
  }

  bool await_ready() const noexcept { return false; }
  template <typename Promise>
  bool await_suspend(std::coroutine_handle<Promise> coroutine) {
    // If the scope is already cancelled, nothing is sent and status() holds the reason.
    if (!Suspend(coroutine, coroutine.promise().cancel)) return false;
    call_->Start(call_, timeout_, link());
    return true;
  }
  absl::StatusOr<std::string> await_resume();

 private:
  void Cancelled(const absl::Status& reason) override;

  const std::shared_ptr<ClientCall> call_;
  const runtime::Duration timeout_;
  absl::Status reason_;  // Why the caller was cancelled, if it was.
};

}  // namespace real

#endif  // RUNTIME_REAL_NETWORK_CLIENT_CALL_H_
