// SocketListener: a port, and the connections that come to it.
//
// Place:       made anywhere; Accept() is called on one loop, which its end belongs to.
#ifndef RUNTIME_REAL_SOCKET_LISTENER_H_
#define RUNTIME_REAL_SOCKET_LISTENER_H_

#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "runtime/real/file_descriptor.h"
#include "runtime/real/socket_stream.h"
#include "runtime/real/socket_watch.h"
#include "runtime/task.h"

namespace real {

class SocketListener {
 public:
  struct Accepted {
    FileDescriptor socket;  // It does not block.
    SocketPeer peer;
  };

  // On `address` ("host:port"; port 0 takes a free one). The errors are those of ListenOn().
  static absl::StatusOr<std::unique_ptr<SocketListener>> Open(const std::string& address);

  int port() const { return port_; }
  // Whether only this machine can connect.
  bool loopback() const;
  const FileDescriptor& socket() const { return socket_; }

  // The next connection; waits for it. RESOURCE_EXHAUSTED: the system cannot open more now; trying again after
  // a while may work.
  runtime::Task<absl::StatusOr<Accepted>> Accept();

 private:
  SocketListener(FileDescriptor socket, int port) : socket_(std::move(socket)), port_(port) {}
  // None: nobody waits.
  absl::StatusOr<std::optional<Accepted>> TryAccept();

  const FileDescriptor socket_;
  const int port_;
  std::optional<SocketWatch> watch_;  // From the first Accept() on.
};

}  // namespace real

#endif  // RUNTIME_REAL_SOCKET_LISTENER_H_
