// PeerStream: a connection from one node to another, on which protobuf messages travel.
//
//   caller                                   called
//   "isochron" and a Protection's letter     ->
//                                            <- the same letter, or else that of its own best
//   TLS, unless both said 'P'. If they differ, the caller connects again with its next protection.
//   Hello                                    ->
//                                            <- Hello, perhaps with a refusal
//   batches                                  <->
//
// The first byte distinguishes a peer stream from gRPC on the same port (peer_listener.h). From
// Hello on, each message has a 4-byte little-endian length prefix.
//
// Place:       created by Call() or Answer(), and belongs to the loop that created it.
// Concurrency: that loop. One Read() and one Write() may be in progress at the same time.
#ifndef RUNTIME_REAL_NETWORK_PEER_STREAM_H_
#define RUNTIME_REAL_NETWORK_PEER_STREAM_H_

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/real/sockets/socket_stream.h"
#include "runtime/real/threads/stamps.h"
#include "runtime/real/tls/keyring.h"
#include "runtime/tasks/task.h"
#include "runtime/world/blocking.h"
#include "runtime/world/clocks.h"
#include "runtime/world/network.h"

namespace google::protobuf {
class MessageLite;
}

namespace runtime {
class ClusterLevel;
}

namespace real {

// The TCP keepalive settings of connections between nodes.
inline constexpr SilenceLimits kPeerSilence = {.silence_seconds = 5, .unanswered_seconds = 10};

// The time for opening a TCP connection, which needs only the peer's kernel.
inline constexpr std::chrono::milliseconds kConnectTimeout{2'000};
// A peer stream's handshake fails when the other side is silent for this long. It has no other
// limit, since a busy machine may be slow at every step. gRPC's must be complete in this time.
inline constexpr std::chrono::milliseconds kGreetingTimeout{10'000};

// The identity, clock and keys that a node presents to its peers. It outlives all streams.
struct Introduction {
  runtime::NodeId self;
  uint64_t cluster;  // 0 if the node has not joined a cluster yet.
  runtime::Clocks* clocks;
  Stamps* stamps;
  const Keyring* keyring;
  uint32_t edition;
  const runtime::ClusterLevel* level;
  // See RealWorldOptions::on_foreign_call.
  std::function<void(const std::string& address, runtime::NodeId caller)> on_foreign_call;
};

class PeerStream {
 public:
  // The first byte that a connecting node sends.
  static constexpr char kFirstLetter = 'i';

  // Connects to `peer` at `address`; `blocking` looks up the name. UNAUTHENTICATED: the two nodes
  // have no protection in common, or their keys do not match. Otherwise UNAVAILABLE, the errors of
  // LookUp(), or the peer's refusal.
  static runtime::Task<absl::StatusOr<std::unique_ptr<PeerStream>>> Call(
      const Introduction* self, runtime::Blocking* blocking, runtime::NodeId peer,
      std::string address);
  // Runs the accepting side of the handshake. If the caller belongs to another cluster, both sides
  // get FAILED_PRECONDITION. If its release is too old for the cluster, they get INVALID_ARGUMENT.
  static runtime::Task<absl::StatusOr<std::unique_ptr<PeerStream>>> Answer(
      const Introduction* self, std::unique_ptr<SocketStream> socket);

  // Reads the next message into `message`, which must outlive the task. Returns UNAVAILABLE if the
  // connection closed or broke, and INVALID_ARGUMENT if the data is malformed.
  runtime::Task<absl::Status> Read(google::protobuf::MessageLite* message);
  // Serialises `message` immediately. The task ends when the kernel has accepted all bytes.
  runtime::Task<absl::Status> Write(const google::protobuf::MessageLite* message);

  // The results of the handshake. Valid only for a stream created by Call().
  Protection protection() const { return protection_; }
  uint32_t peer_edition() const { return peer_edition_; }
  // The node that connected. Valid only for a stream created by Answer().
  runtime::NodeId caller() const { return caller_; }
  uint32_t caller_loop() const { return caller_loop_; }

  // Moves the stream to another loop. See ByteStream.
  void LeaveLoop() { socket_->LeaveLoop(); }
  absl::Status JoinLoop() { return socket_->JoinLoop(); }

 private:
  explicit PeerStream(std::unique_ptr<SocketStream> socket);

  // The caller's handshake. Offer() returns the peer's answer.
  runtime::Task<absl::StatusOr<Protection>> Offer(Protection protection);
  runtime::Task<absl::Status> Greet(const Introduction* self, runtime::NodeId peer);
  runtime::Task<absl::Status> AnswerOffer(const Keyring* keyring);
  // Reads exactly `bytes` bytes.
  runtime::Task<absl::StatusOr<std::string>> ReadBytes(size_t bytes);
  // Parses the next message from received_. Returns false if it is still incomplete.
  absl::StatusOr<bool> Parse(google::protobuf::MessageLite* message);

  const std::unique_ptr<SocketStream> socket_;
  size_t longest_;        // The message size limit, which is small until the handshake ends.
  std::string received_;  // The input buffer. Bytes before parsed_ are consumed.
  size_t parsed_ = 0;
  Protection protection_ = Protection::kUnknown;
  uint32_t peer_edition_ = 0;
  runtime::NodeId caller_;
  uint32_t caller_loop_ = 0;
};

}  // namespace real

#endif  // RUNTIME_REAL_NETWORK_PEER_STREAM_H_
