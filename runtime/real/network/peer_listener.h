// PeerListener: accepts connections on the node port. A peer stream goes to a ServedStream. Any
// other connection goes to gRPC, including those for other nodes' own-lane calls.
//
// Place:       owned by the network. After Start() it belongs to one loop.
#ifndef RUNTIME_REAL_NETWORK_PEER_LISTENER_H_
#define RUNTIME_REAL_NETWORK_PEER_LISTENER_H_

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "runtime/metrics/log.h"
#include "runtime/real/file_descriptor.h"
#include "runtime/real/network/serving.h"
#include "runtime/real/sockets/connection_limit.h"
#include "runtime/real/sockets/socket_listener.h"
#include "runtime/real/threads/loop.h"
#include "runtime/tasks/task_scope.h"

namespace real {

struct PeerListenerOptions {
  const Serving* serving;
  size_t connections_max;
  runtime::Log* log;
  // Called on the listener's loop when a node has completed its handshake.
  std::function<void(runtime::NodeId)> connected;
};

class PeerListener {
 public:
  // Takes over a gRPC connection that was accepted on `listener`. Runs on the listener's loop.
  using ForGrpc =
      absl::AnyInvocable<void(const FileDescriptor& listener, FileDescriptor, bool tls)>;

  // Listens on `address`, with the errors of ListenOn(). Connections wait in the kernel's backlog
  // until Start().
  static absl::StatusOr<std::unique_ptr<PeerListener>> Open(const std::string& address,
                                                            PeerListenerOptions options);

  int port() const { return sockets_->port(); }

  // Accepts on the first of `loops`. Each of them serves the streams from its like on the peers.
  void Start(std::vector<Loop*> loops, ForGrpc for_grpc);

 private:
  PeerListener(std::unique_ptr<SocketListener> sockets, PeerListenerOptions options)
      : sockets_(std::move(sockets)),
        options_(std::move(options)),
        limit_(options_.connections_max) {}

  runtime::Task<void> AcceptAll();
  // Detects the connection's protocol and serves it.
  runtime::Task<void> Admit(SocketListener::Accepted accepted,
                            std::unique_ptr<ConnectionLimit::Slot> slot);
  runtime::Task<absl::Status> Serve(SocketListener::Accepted accepted,
                                    std::unique_ptr<ConnectionLimit::Slot> slot);

  const std::unique_ptr<SocketListener> sockets_;
  const PeerListenerOptions options_;
  ConnectionLimit limit_;
  std::vector<Loop*> loops_;
  ForGrpc for_grpc_;
  std::optional<runtime::TaskScope> tasks_;
};

}  // namespace real

#endif  // RUNTIME_REAL_NETWORK_PEER_LISTENER_H_
