#include "runtime/real/network/client_call.h"

#include <grpcpp/generic/generic_stub.h>

#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/real/tls/tls_errors.h"
#include "runtime/world/addressee.h"

namespace real {

ClientCall::ClientCall(const ClientCallContext* shared,
                       std::shared_ptr<const ClientCallTarget> target, std::string method,
                       const std::string& request)
    : shared_(shared),
      target_(std::move(target)),
      method_(std::move(method)),
      request_(ToByteBuffer(request)) {}

void ClientCall::Start(std::shared_ptr<ClientCall> call, runtime::Duration timeout,
                       std::shared_ptr<RemoteWaiter::Link> link) {
  shared_->outstanding->Begin();
  self_ = std::move(call);
  link_ = std::move(link);
  context_.AddMetadata(kSenderKey,
                       EncodeSender({shared_->self, shared_->stamps->Now(), shared_->cluster}));
  context_.AddMetadata(kMethodKey, method_);
  context_.AddMetadata(kAddresseeKey, absl::StrCat(target_->peer.value()));
  context_.set_deadline(gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC),
                                     gpr_time_from_nanos(timeout.count(), GPR_TIMESPAN)));
  started_ = shared_->clocks->Raw();
  hand_over_.Give();
  // Capturing only `this` avoids an allocation in std::function. self_ keeps the pointer valid.
  grpc::GenericStub(target_->channel)
      .UnaryCall(&context_, kCallMethod, grpc::StubOptions(), &request_, &reply_,
                 [this](grpc::Status status) { Ended(std::move(status)); });
}

void ClientCall::Ended(grpc::Status status) {
  hand_over_.Take();
  // Hold a reference, because the waiting loop may drop its own before this callback returns.
  std::shared_ptr<ClientCall> self = std::move(self_);
  const runtime::Duration round_trip = shared_->clocks->Raw() - started_;
  status_ = std::move(status);
  if (const auto sender = FindSender(context_.GetServerInitialMetadata()); sender.has_value()) {
    answered_ = true;
    // Nodes of older releases do not check the addressee themselves.
    const absl::Status addressee = runtime::CheckAddressee(target_->peer, sender->node);
    if (!addressee.ok()) status_ = ToGrpc(addressee);
    shared_->stamps->Observe(sender->node, sender->stamp, started_);
  }
  shared_->metrics->calls.Add();
  if (!status_.ok()) shared_->metrics->calls_failed.Add();
  shared_->metrics->call_latency.Record(round_trip);
  Outstanding* const outstanding = shared_->outstanding;
  RemoteWaiter::WakeRemotely(std::move(link_));
  self.reset();  // Must precede End(), after which the network may be destroyed.
  outstanding->End();
}

absl::StatusOr<std::string> ClientCall::TakeResult() {
  if (status_.ok()) return ToString(reply_);
  const absl::Status status = ToAbsl(status_);
  if (answered_) return status;
  // The error comes from the local gRPC library, so add the peer's number and address.
  return absl::Status(status.code(),
                      absl::StrCat("node ", target_->peer.value(), " at ", target_->address, ": ",
                                   ExplainConnectionError(status.message(), target_->tls)));
}

absl::StatusOr<std::string> ClientCall::Awaiter::await_resume() {
  if (!status().ok()) return status();  // The call was cancelled before it started.
  absl::StatusOr<std::string> result = call_->TakeResult();
  if (!result.ok() && !reason_.ok()) return reason_;
  return result;
}

void ClientCall::Awaiter::Cancelled(const absl::Status& reason) {
  reason_ = reason;
  call_->TryCancel();
}

}  // namespace real
