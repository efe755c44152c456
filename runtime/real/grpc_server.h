// GrpcServer: the unary calls of other nodes to this one.
//
// Place:       owned by the network, whose PeerListener gives it its connections. gRPC's threads bring the calls here; they
//              go to the loops of their handlers and are usually run there and then (Loop::Deliver).
// Bound:       calls under way, on both lanes; past it a call gets RESOURCE_EXHAUSTED at once.
#ifndef RUNTIME_REAL_GRPC_SERVER_H_
#define RUNTIME_REAL_GRPC_SERVER_H_

#include <grpcpp/security/server_credentials.h>
#include <grpcpp/server.h>
#include <grpcpp/server_builder.h>

#include <memory>

#include "absl/status/statusor.h"
#include "runtime/real/file_descriptor.h"
#include "runtime/real/hand_over.h"
#include "runtime/real/serving.h"

namespace real {

class GrpcServer final {
 public:
  // `serving` outlives it.
  static absl::StatusOr<std::unique_ptr<GrpcServer>> Start(const Serving* serving);
  // Cancels the calls under way and waits for the last of gRPC's callbacks. After the loops have
  // stopped and dropped what was on them, since until then handlers may run.
  ~GrpcServer();

  // Serves a connection that came to `listener`. `tls`: it begins like TLS. From any thread.
  void Take(const FileDescriptor& listener, FileDescriptor connection, bool tls);

 private:
  class CallReactor;
  class CallService;

  explicit GrpcServer(const Serving* serving);

  // Says who answers.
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

#endif  // RUNTIME_REAL_GRPC_SERVER_H_
