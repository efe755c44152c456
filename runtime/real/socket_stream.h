// SocketStream: a TCP connection, with TLS once that was started.
//
// Place:       made for a socket that was accepted (client_listener, peer_listener), or by Connect(). It stays on the
//              loop that it was made on. Its end says farewell to the peer without waiting for it.
#ifndef RUNTIME_REAL_SOCKET_STREAM_H_
#define RUNTIME_REAL_SOCKET_STREAM_H_

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "runtime/byte_stream.h"
#include "runtime/real/connection_limit.h"
#include "runtime/real/file_descriptor.h"
#include "runtime/real/socket_address.h"
#include "runtime/real/socket_watch.h"
#include "runtime/real/tls_session.h"

namespace real {

// Who is at the other end.
struct SocketPeer {
  std::string text;  // "127.0.0.1:50312"
  bool local = false;
};

// What the connection does when TLS is started.
struct SocketTls {
  std::shared_ptr<const TlsContext> context;  // Null: there is no TLS.
  std::string server_name;                    // Whose client we are; empty: we are the server.
};

// How long the kernel lets a connection live without a word from the other end: it asks after `silence_seconds`, and
// gives up when nothing was answered for `unanswered_seconds`, be it the question or what was sent.
struct SilenceLimits {
  int silence_seconds;
  int unanswered_seconds;
};

// Small writes go at once, and a peer that has gone without a word is noticed.
void PrepareConnection(const FileDescriptor& socket, SilenceLimits limits);

class SocketStream final : public runtime::ByteStream {
 public:
  // `socket` does not block. `slot` is released when the connection has ended.
  SocketStream(FileDescriptor socket, SocketPeer peer, SocketTls tls,
               std::unique_ptr<ConnectionLimit::Slot> slot = nullptr);
  ~SocketStream() override;

  // A connection to `address`, which is `peer`. UNAVAILABLE: there is none.
  static runtime::Task<absl::StatusOr<std::unique_ptr<SocketStream>>> Connect(SocketAddress address,
                                                                              SocketPeer peer,
                                                                              SocketTls tls,
                                                                              SilenceLimits limits);

  // Of the watch: without it the stream is of no use.
  const absl::Status& status() const { return watch_.status(); }
  // Before StartTls().
  void set_tls(SocketTls tls) { tls_ = std::move(tls); }

  runtime::Task<absl::StatusOr<std::string>> Read(size_t bytes_max) override;
  runtime::Task<absl::Status> Write(std::string bytes) override;
  runtime::Task<absl::Status> StartTls() override;
  bool tls() const override { return session_.has_value(); }
  bool can_start_tls() const override { return tls_.context != nullptr && !tls(); }
  std::string ChannelBinding() const override {
    return session_.has_value() ? session_->CertificateHash() : "";
  }
  void MarkAuthenticated() override {
    if (slot_ != nullptr) slot_->MarkAuthenticated();
  }
  const std::string& peer() const override { return peer_.text; }
  bool local() const override { return peer_.local; }

 private:
  // As of the socket, below TLS.
  runtime::Task<absl::StatusOr<std::string>> Receive(size_t bytes_max);
  runtime::Task<absl::Status> Send(std::string bytes);
  // None: nothing is there yet.
  std::optional<absl::StatusOr<std::string>> TryReceive(size_t bytes_max);
  // How many bytes went; 0: none fit.
  absl::StatusOr<size_t> TrySend(absl::string_view bytes);

  runtime::Task<absl::StatusOr<std::string>> ReadTls(size_t bytes_max);
  runtime::Task<absl::Status> WriteTls(std::string bytes);

  const std::unique_ptr<ConnectionLimit::Slot> slot_;
  const FileDescriptor socket_;
  const SocketPeer peer_;
  SocketTls tls_;
  SocketWatch watch_;
  std::optional<TlsSession> session_;
  bool cut_off_ = false;  // A write ended half-way.
};

}  // namespace real

#endif  // RUNTIME_REAL_SOCKET_STREAM_H_
