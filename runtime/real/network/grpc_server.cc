#include "runtime/real/network/grpc_server.h"

#include <grpc/support/time.h>
#include <grpcpp/impl/codegen/server_callback_handlers.h>
#include <grpcpp/impl/codegen/service_type.h>
#include <grpcpp/support/server_callback.h>

#include <utility>

#include "runtime/real/network/connection_settings.h"
#include "runtime/real/network/wire.h"
#include "runtime/real/threads/hand_over.h"
#include "runtime/real/tls/credentials.h"
#include "runtime/world/addressee.h"

namespace real {
namespace {

runtime::MonotonicTime ToMonotonic(gpr_timespec deadline) {
  if (gpr_time_cmp(deadline, gpr_inf_future(deadline.clock_type)) == 0) {
    return runtime::MonotonicTime::Max();
  }
  const gpr_timespec time = gpr_convert_clock_type(deadline, GPR_CLOCK_MONOTONIC);
  return runtime::MonotonicTime(0) + std::chrono::seconds(time.tv_sec) +
         std::chrono::nanoseconds(time.tv_nsec);
}

}  // namespace

// A call that is answered immediately with an error.
class Refused final : public grpc::ServerUnaryReactor {
 public:
  explicit Refused(const absl::Status& error) {
    hand_over_.Give();
    Finish(ToGrpc(error));
  }
  void OnDone() override {
    hand_over_.Take();
    delete this;
  }

 private:
  HandOver hand_over_;
};

// The equivalent of generated code for `rpc Call(bytes) returns (bytes)`. gRPC delivers the request
// of such a method with the call, while its generic service needs a separate read.
class GrpcServer::CallService final : public grpc::Service {
 public:
  explicit CallService(GrpcServer* server) {
    AddMethod(new grpc::internal::RpcServiceMethod(kCallMethod,
                                                   grpc::internal::RpcMethod::NORMAL_RPC, nullptr));
    MarkMethodRawCallback(
        0, new grpc::internal::CallbackUnaryHandler<grpc::ByteBuffer, grpc::ByteBuffer>(
               [server](grpc::CallbackServerContext* call, const grpc::ByteBuffer* request,
                        grpc::ByteBuffer* reply) { return server->Serve(call, *request, reply); }));
  }
};

// One incoming call. It deletes itself when gRPC is done with it.
class GrpcServer::CallReactor final : public grpc::ServerUnaryReactor {
 public:
  CallReactor(GrpcServer* server, grpc::CallbackServerContext* call, grpc::ByteBuffer* reply)
      : server_(server), call_(call), reply_(reply) {}
  ~CallReactor() override {
    server_->serving_->slots->Give();
    server_->hand_over_.Give();
  }

  // Starts the handler, before the reactor is returned to gRPC. The handler may reply inline.
  void Begin(std::shared_ptr<ServedMethod> method, runtime::NodeId caller, std::string request) {
    loop_ = method->loop();
    auto served = std::make_shared<ServedCall>(
        std::move(method), caller, std::move(request), ToMonotonic(call_->raw_deadline()),
        [this](absl::StatusOr<std::string> result) { Reply(std::move(result)); });
    served_ = served;
    ServedCall::Begin(std::move(served));
    // This comes last, because this thread may have run the loop. gRPC calls neither OnCancel() nor
    // OnDone() before it has the reactor.
    hand_over_.Give();
  }

 private:
  void OnCancel() override {
    hand_over_.Take();
    ServedCall::CancelLater(loop_, served_,
                            absl::CancelledError("the caller cancelled the call or is gone"));
  }

  void OnDone() override {
    hand_over_.Take();
    delete this;
  }

  void Reply(absl::StatusOr<std::string> result) {
    server_->AddSender(call_);
    if (result.ok()) *reply_ = ToByteBuffer(*result);
    hand_over_.Give();
    Finish(ToGrpc(result.status()));
  }

  GrpcServer* const server_;
  grpc::CallbackServerContext* const call_;
  grpc::ByteBuffer* const reply_;
  HandOver hand_over_;
  Loop* loop_ = nullptr;
  std::weak_ptr<ServedCall> served_;
};

GrpcServer::GrpcServer(const Serving* serving)
    : serving_(serving), calls_(std::make_unique<CallService>(this)) {}

void GrpcServer::AddSender(grpc::CallbackServerContext* call) const {
  const Introduction& self = serving_->introduction;
  call->AddInitialMetadata(kSenderKey, EncodeSender({self.self, self.stamps->Now()}));
}

grpc::ServerUnaryReactor* GrpcServer::Serve(grpc::CallbackServerContext* call,
                                            const grpc::ByteBuffer& request,
                                            grpc::ByteBuffer* reply) {
  hand_over_.Take();
  const Introduction& self = serving_->introduction;
  const Sender sender = FindSender(call->client_metadata()).value_or(Sender());
  absl::Status stranger = CheckCluster(self.self, self.cluster, sender.node, sender.cluster);
  stranger.Update(runtime::CheckAddressee(FindAddressee(call->client_metadata()), self.self));
  if (!stranger.ok()) {
    hand_over_.Give();
    return new Refused(stranger);
  }
  const std::string name = FindMethod(call->client_metadata());
  std::shared_ptr<ServedMethod> method = serving_->methods->Find(name);
  const absl::Status refusal =
      method != nullptr ? serving_->slots->Take() : NotServed(self.self, name);
  if (!refusal.ok()) {
    AddSender(call);
    hand_over_.Give();
    return new Refused(refusal);
  }
  self.stamps->Observe(sender.node, sender.stamp, std::nullopt);
  serving_->metrics->calls_served.Add();
  auto* const reactor = new CallReactor(this, call, reply);
  reactor->Begin(std::move(method), sender.node, ToString(request));
  return reactor;
}

absl::StatusOr<std::unique_ptr<GrpcServer>> GrpcServer::Start(const Serving* serving) {
  std::unique_ptr<GrpcServer> server(new GrpcServer(serving));
  grpc::ServerBuilder builder;
  constexpr auto kFromSocket =
      grpc::ServerBuilder::experimental_type::ExternalConnectionType::FROM_FD;
  const Keyring* const keyring = serving->introduction.keyring;
  if (keyring->All().front()->protection != Protection::kPlain) {
    server->tls_credentials_ = MakeTlsServerCredentials(keyring);
    server->tls_ =
        builder.experimental().AddExternalConnectionAcceptor(kFromSocket, server->tls_credentials_);
  }
  if (keyring->Find(Protection::kPlain) != nullptr) {
    server->plain_ = builder.experimental().AddExternalConnectionAcceptor(
        kFromSocket, grpc::InsecureServerCredentials());
  }
  builder.AddChannelArgument(GRPC_ARG_SERVER_HANDSHAKE_TIMEOUT_MS,
                             static_cast<int>(kGreetingTimeout.count()));
  builder.RegisterService(server->calls_.get());
  builder.SetMaxReceiveMessageSize(kWireBytesMax);
  builder.SetMaxSendMessageSize(kWireBytesMax);
  builder.AddChannelArgument(GRPC_ARG_HTTP2_MIN_RECV_PING_INTERVAL_WITHOUT_DATA_MS, 1000);
  builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_PERMIT_WITHOUT_CALLS, 1);
  for (const ConnectionSetting& one : kConnectionSettings) {
    builder.AddChannelArgument(one.name, one.value);
  }
  server->hand_over_.Give();
  server->server_ = builder.BuildAndStart();
  if (server->server_ == nullptr) return absl::UnavailableError("gRPC does not start a server");
  return server;
}

GrpcServer::~GrpcServer() {
  if (server_ == nullptr) return;
  server_->Shutdown(gpr_now(GPR_CLOCK_MONOTONIC));
  server_->Wait();
  hand_over_.Take();
}

void GrpcServer::Take(const FileDescriptor& listener, FileDescriptor connection, bool tls) {
  grpc::experimental::ExternalConnectionAcceptor::NewConnectionParameters taken;
  taken.listener_fd = listener.number();
  taken.fd = std::move(connection).Release();
  // A connection of a kind that is not allowed fails the handshake of the other kind.
  const bool use_tls = plain_ == nullptr || (tls && tls_ != nullptr);
  (use_tls ? tls_ : plain_)->HandleNewConnection(&taken);
}

}  // namespace real
