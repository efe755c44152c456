// ClientListener: listens for clients that are no nodes, and gives their connections as ByteStreams.
//
// Sockets are watched by the loop that owns the connection (socket_watch.h), so a message passes no other
// thread on its way. Small writes are sent at once (TCP_NODELAY), and the kernel asks silent clients
// whether they are still there.
//
// Place:       made anywhere; Accept() is called on one loop, which the streams and the end of the listener
//              belong to. Streams may outlive the listener.
#ifndef RUNTIME_REAL_CLIENT_LISTENER_H_
#define RUNTIME_REAL_CLIENT_LISTENER_H_

#include <cstddef>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/byte_stream.h"
#include "runtime/real/connection_limit.h"
#include "runtime/real/socket_listener.h"
#include "runtime/real/socket_stream.h"

namespace real {

struct ClientListenerOptions {
  // "host:port"; port 0 takes a free one.
  std::string address;
  // PEM files: the certificate, followed by the intermediate ones, and its key. Both empty: no TLS.
  std::string certificate_file = {};
  std::string key_file = {};
  // See connection_limit.h.
  size_t connections_max = 10'000;
};

class ClientListener final : public runtime::StreamListener {
 public:
  // One sentence if the address cannot be listened on (ALREADY_EXISTS: the port is in use) or a file is
  // wrong. Looking up a host's name may block.
  static absl::StatusOr<std::unique_ptr<ClientListener>> Open(ClientListenerOptions options);

  int port() const { return sockets_->port(); }

  runtime::Task<absl::StatusOr<std::unique_ptr<runtime::ByteStream>>> Accept() override;

  // For the connections that are accepted from now on. On the loop of Accept().
  absl::Status UseCertificate(const TlsFiles& files);

 private:
  explicit ClientListener(size_t connections_max) : limit_(connections_max) {}

  ConnectionLimit limit_;
  SocketTls tls_;
  std::unique_ptr<SocketListener> sockets_;
};

}  // namespace real

#endif  // RUNTIME_REAL_CLIENT_LISTENER_H_
