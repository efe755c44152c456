// PeerListener: the port of a node, to which two kinds of callers come: nodes, whose connections are served here (ServedStream),
// and gRPC clients, among them nodes with a call on a lane of its own, whose connections go on to gRPC.
//
// Place:       owned by the network. From Start() on it lives on one loop.
#ifndef RUNTIME_REAL_PEER_LISTENER_H_
#define RUNTIME_REAL_PEER_LISTENER_H_

#include <memory>
#include <optional>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "runtime/log.h"
#include "runtime/real/connection_limit.h"
#include "runtime/real/file_descriptor.h"
#include "runtime/real/loop.h"
#include "runtime/real/serving.h"
#include "runtime/real/socket_listener.h"
#include "runtime/task_scope.h"

namespace real {

struct PeerListenerOptions {
  const Serving* serving;
  size_t connections_max;
  runtime::Log* log;
};

class PeerListener {
 public:
  // Takes the connection of a gRPC client, which came to `listener`. On the listener's loop.
  using ForGrpc =
      absl::AnyInvocable<void(const FileDescriptor& listener, FileDescriptor, bool tls)>;

  // On `address`; the errors are those of ListenOn(). Callers wait in the kernel until Start().
  static absl::StatusOr<std::unique_ptr<PeerListener>> Open(const std::string& address,
                                                            PeerListenerOptions options);

  int port() const { return sockets_->port(); }

  void Start(Loop* loop, ForGrpc for_grpc);

 private:
  PeerListener(std::unique_ptr<SocketListener> sockets, PeerListenerOptions options)
      : sockets_(std::move(sockets)), options_(options), limit_(options.connections_max) {}

  runtime::Task<void> AcceptAll();
  // Finds out who calls, and serves them.
  runtime::Task<void> Admit(SocketListener::Accepted accepted,
                            std::unique_ptr<ConnectionLimit::Slot> slot);
  runtime::Task<absl::Status> Serve(SocketListener::Accepted accepted,
                                    std::unique_ptr<ConnectionLimit::Slot> slot);

  const std::unique_ptr<SocketListener> sockets_;
  const PeerListenerOptions options_;
  ConnectionLimit limit_;
  ForGrpc for_grpc_;
  std::optional<runtime::TaskScope> tasks_;
};

}  // namespace real

#endif  // RUNTIME_REAL_PEER_LISTENER_H_
