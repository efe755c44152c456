// SocketListener: accepts TCP connections on one port.
//
// Place:       may be created on any thread. Accept() and the destructor run on one loop.
#ifndef RUNTIME_REAL_SOCKETS_SOCKET_LISTENER_H_
#define RUNTIME_REAL_SOCKETS_SOCKET_LISTENER_H_

#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "runtime/real/file_descriptor.h"
#include "runtime/real/sockets/socket_stream.h"
#include "runtime/real/threads/socket_watch.h"
#include "runtime/tasks/task.h"

namespace real {

class SocketListener {
 public:
  struct Accepted {
    FileDescriptor socket;  // Non-blocking.
    SocketPeer peer;
  };

  // Listens on `address` ("host:port"; port 0 picks a free port), with the errors of ListenOn().
  static absl::StatusOr<std::unique_ptr<SocketListener>> Open(const std::string& address);

  int port() const { return port_; }
  // Whether only this machine can connect.
  bool loopback() const;
  const FileDescriptor& socket() const { return socket_; }

  // Waits for the next connection. Returns RESOURCE_EXHAUSTED if the system cannot open another
  // socket; a later retry may succeed.
  runtime::Task<absl::StatusOr<Accepted>> Accept();

 private:
  SocketListener(FileDescriptor socket, int port) : socket_(std::move(socket)), port_(port) {}
  // Returns nullopt if no connection is pending.
  absl::StatusOr<std::optional<Accepted>> TryAccept();

  const FileDescriptor socket_;
  const int port_;
  std::optional<SocketWatch> watch_;  // Created by the first Accept().
};

}  // namespace real

#endif  // RUNTIME_REAL_SOCKETS_SOCKET_LISTENER_H_
