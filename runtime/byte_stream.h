// ByteStream: a connection to a client that is no node: bytes both ways, in order.
// StreamListener: where such connections come from.
//
// Place:       made by a listener (runtime/real/client_listener.h), used on one executor, that of Accept().
// Concurrency: that executor; one Read() and one Write() at a time, which may run side by side.
#ifndef RUNTIME_BYTE_STREAM_H_
#define RUNTIME_BYTE_STREAM_H_

#include <cstddef>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/task.h"

namespace runtime {

class ByteStream {
 public:
  virtual ~ByteStream() = default;  // Closes it.

  // What has come, at least one byte and at most `bytes_max`; waits for it. Empty: the client has closed
  // its side. UNAVAILABLE: the connection broke. Nothing is lost when the wait is cancelled.
  virtual Task<absl::StatusOr<std::string>> Read(size_t bytes_max) = 0;
  // Ends when the system has taken all of it, so a slow client holds the writer back. After a wait that
  // was cancelled a part may have gone, and all further writes give UNAVAILABLE.
  virtual Task<absl::Status> Write(std::string bytes) = 0;

  // From now on the bytes are those of TLS; no Read() or Write() is under way. FAILED_PRECONDITION: the
  // listener has no certificate. UNAVAILABLE: the handshake failed.
  virtual Task<absl::Status> StartTls() = 0;
  virtual bool tls() const = 0;
  virtual bool can_start_tls() const = 0;
  // The tls-server-end-point channel binding (RFC 5929). Empty without TLS, and for a certificate
  // whose signature algorithm names no hash function.
  virtual std::string ChannelBinding() const { return ""; }

  // Until this is called, a full listener may close the connection to make room for another one.
  virtual void MarkAuthenticated() {}

  // "127.0.0.1:50312"
  virtual const std::string& peer() const = 0;
  // Whether the client is on this machine.
  virtual bool local() const = 0;
};

class StreamListener {
 public:
  virtual ~StreamListener() = default;

  // The next connection; waits for it, and while too many are open. RESOURCE_EXHAUSTED: the system cannot
  // open more now; trying again after a while may work.
  virtual Task<absl::StatusOr<std::unique_ptr<ByteStream>>> Accept() = 0;
};

}  // namespace runtime

#endif  // RUNTIME_BYTE_STREAM_H_
