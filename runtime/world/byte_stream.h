// ByteStream: an ordered, two-way connection to a client that is not a node.
// StreamListener: accepts such connections.
//
// Place:       created by a listener (runtime/real/sockets/client_listener.h).
// Concurrency: the executor that called Accept() or JoinLoop(). One Read() and one Write() may be
//              in progress at the same time.
#ifndef RUNTIME_WORLD_BYTE_STREAM_H_
#define RUNTIME_WORLD_BYTE_STREAM_H_

#include <cstddef>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/tasks/task.h"

namespace runtime {

// How soon TCP gives up on a silent client. 0 selects the listener's default.
struct Keepalive {
  int idle_seconds = 0;  // Before the first probe.
  int interval_seconds = 0;
  int probes = 0;
  int unanswered_milliseconds = 0;  // For probes and for data. It takes the place of `probes`.

  friend bool operator==(const Keepalive&, const Keepalive&) = default;
};

class ByteStream {
 public:
  virtual ~ByteStream() = default;  // Closes the connection.

  // Waits for data and returns 1 to `bytes_max` bytes, or an empty string if the client has closed
  // its side. Returns UNAVAILABLE if the connection broke. A cancelled read loses no data.
  virtual Task<absl::StatusOr<std::string>> Read(size_t bytes_max) = 0;
  // Returns when the kernel has accepted all bytes, so a slow client delays the writer. A cancelled
  // write may have sent some of them, and all later writes return UNAVAILABLE.
  virtual Task<absl::Status> Write(std::string bytes) = 0;
  // Sends as many of the bytes as need no wait, and returns their number. Pass the rest to Write(),
  // which also reports any error. No Write() may be in progress.
  virtual size_t WriteAtOnce(absl::string_view /*bytes*/) { return 0; }

  // Switches the connection to TLS. No Read() or Write() may be in progress. Returns
  // FAILED_PRECONDITION if the listener has no certificate, and UNAVAILABLE if the handshake fails.
  virtual Task<absl::Status> StartTls() = 0;
  virtual bool tls() const = 0;
  virtual bool can_start_tls() const = 0;
  // The tls-server-end-point channel binding (RFC 5929). Empty without TLS, and for a certificate
  // whose signature algorithm names no hash function.
  virtual std::string ChannelBinding() const { return ""; }

  // Until this is called, a full listener may close the connection to make room for another one.
  virtual void MarkAuthenticated() {}

  // Waits until the client has closed its side or the connection broke, without reading. A stream
  // that cannot tell returns UNIMPLEMENTED.
  virtual Task<absl::Status> WaitForHangUp() { co_return absl::UnimplementedError("no hang-ups"); }

  // To move an idle stream, call LeaveLoop() on its executor and then JoinLoop() on the new one.
  // Move it back before destroying it. After an error, the stream can only be moved or destroyed.
  virtual void LeaveLoop() {}
  virtual absl::Status JoinLoop() { return absl::OkStatus(); }

  // The client's address, such as "127.0.0.1:50312".
  virtual const std::string& peer() const = 0;
  // Whether the client is on this machine.
  virtual bool local() const = 0;

  // Only a TCP connection has probes.
  virtual void SetKeepalive(const Keepalive& /*keepalive*/) {}
  // The address of this end, in the form of peer(). Only a TCP connection has one.
  virtual std::string OwnAddress() const { return ""; }

  // A busy loop serves patient streams after the others. A stream is not patient on a new loop.
  virtual void SetPatient(bool /*patient*/) {}
};

class StreamListener {
 public:
  virtual ~StreamListener() = default;

  // Waits for the next connection. Also waits while too many are open. Returns RESOURCE_EXHAUSTED
  // if the system cannot open another socket; a later retry may succeed.
  virtual Task<absl::StatusOr<std::unique_ptr<ByteStream>>> Accept() = 0;
};

}  // namespace runtime

#endif  // RUNTIME_WORLD_BYTE_STREAM_H_
