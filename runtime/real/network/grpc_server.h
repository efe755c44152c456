// GrpcServer: serves unary gRPC calls from other nodes.
//
// Place:       owned by the network, whose PeerListener passes it connections. A gRPC thread
//              delivers each call to its handler's loop and usually runs it inline (Loop::Deliver).
// Bound:       calls in progress are limited over both lanes. Excess calls fail immediately with
//              RESOURCE_EXHAUSTED.
#ifndef RUNTIME_REAL_NETWORK_GRPC_SERVER_H_
#define RUNTIME_REAL_NETWORK_GRPC_SERVER_H_

#include <grpcpp/security/server_credentials.h>
#include <grpcpp/server.h>
#include <grpcpp/server_builder.h>

#include <memory>

#include "absl/status/statusor.h"
#include "runtime/real/file_descriptor.h"
#include "runtime/real/network/serving.h"
#include "runtime/real/threads/hand_over.h"

namespace real {

class GrpcServer final {
 public:
  // `serving` must outlive the server.
  static absl::StatusOr<std::unique_ptr<GrpcServer>> Start(const Serving* serving);
  // Cancels the calls in progress and waits for gRPC's last callback. The loops must have stopped
  // and dropped their work, so that no handler can still run.
  ~GrpcServer();

  // Serves a connection accepted on `listener`. `tls` says whether it starts with a TLS handshake.
  // Thread-safe.
  void Take(const FileDescriptor& listener, FileDescriptor connection, bool tls);

 private:
  class CallReactor;
  class CallService;

  explicit GrpcServer(const Serving* serving);

  // Adds this node's number and clock stamp to the reply's metadata.
  void AddSender(grpc::CallbackServerContext* call) const;
  grpc::ServerUnaryReactor* Serve(grpc::CallbackServerContext* call,
                                  const grpc::ByteBuffer& request, grpc::ByteBuffer* reply);

  const Serving* const serving_;
  HandOver hand_over_;
  const std::unique_ptr<CallService> calls_;
  // Each is null unless the keyring allows such connections.
  std::shared_ptr<grpc::ServerCredentials> tls_credentials_;
  std::unique_ptr<grpc::experimental::ExternalConnectionAcceptor> tls_;
  std::unique_ptr<grpc::experimental::ExternalConnectionAcceptor> plain_;
  std::unique_ptr<grpc::Server> server_;
};

}  // namespace real

#endif  // RUNTIME_REAL_NETWORK_GRPC_SERVER_H_
