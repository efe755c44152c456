// TlsContext and TlsSession: one end of TLS, without sockets: what comes from the peer goes in, what must
// go to it comes out.
//
// Place:       a TlsContext holds the certificates for many connections; a TlsSession belongs to one.
// Concurrency: a context any thread, a session the connection's loop. The handshake signs with the private
//              key there, which takes a fraction of a millisecond.
#ifndef RUNTIME_REAL_TLS_SESSION_H_
#define RUNTIME_REAL_TLS_SESSION_H_

#include <openssl/ssl.h>

#include <cstddef>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/real/tls_files.h"

namespace real {

class TlsContext {
 public:
  // FAILED_PRECONDITION, from all of them: OpenSSL does not take what is in the files.
  //
  // A server whose clients show no certificate. `files`: as ReadOwnCertificate() gives them.
  static absl::StatusOr<std::shared_ptr<const TlsContext>> ForServer(const TlsFiles& files);
  // The two ends of a connection between nodes. `files`: as ReadTlsFiles() gives them for `options`.
  static absl::StatusOr<std::shared_ptr<const TlsContext>> ForCalledNode(const TlsOptions& options,
                                                                         const TlsFiles& files);
  static absl::StatusOr<std::shared_ptr<const TlsContext>> ForCallingNode(const TlsFiles& files);

 private:
  friend class TlsSession;
  struct Free {
    void operator()(SSL_CTX* context) const { SSL_CTX_free(context); }
  };

  explicit TlsContext(const SSL_METHOD* method);

  std::unique_ptr<SSL_CTX, Free> context_;
};

class TlsSession {
 public:
  // As a server.
  explicit TlsSession(const TlsContext& context);
  // As the client of a server whose certificate must be for `name`: a host or a numeric address.
  TlsSession(const TlsContext& context, const std::string& name);

  // Bytes of the peer.
  void Receive(absl::string_view bytes);
  // Bytes for the peer, perhaps none. To be asked for after each of the calls below, errors included,
  // since the peer is told of them.
  std::string TakeOutput();

  // Whether the handshake is done; if not, more must come. UNAVAILABLE: it failed.
  absl::StatusOr<bool> Handshake();
  // None: more must come. Empty: the peer has closed its side.
  absl::StatusOr<std::optional<std::string>> Read(size_t bytes_max);
  absl::Status Write(absl::string_view bytes);
  // Says farewell, so that the peer knows that nothing was cut off.
  void Close();

  // The hash of our certificate, as ByteStream::ChannelBinding() describes it.
  std::string CertificateHash() const;

 private:
  struct Free {
    void operator()(SSL* ssl) const { SSL_free(ssl); }
  };

  // What OpenSSL says of the error that just was, and of the peer's certificate if that is wrong.
  std::string TakeReason() const;

  std::unique_ptr<SSL, Free> ssl_;
  BIO* const received_;  // Both belong to ssl_.
  BIO* const output_;
};

}  // namespace real

#endif  // RUNTIME_REAL_TLS_SESSION_H_
