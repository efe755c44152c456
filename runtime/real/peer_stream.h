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
// The first letter tells it from a gRPC client, who comes to the same port (peer_listener.h). From Hello on each
// message follows its length in 4 bytes, little-endian.
//
// Place:       made by Call() and Answer(); it belongs to the loop that it was made on.
// Concurrency: that loop; one Read() and one Write() at a time, which may run side by side.
#ifndef RUNTIME_REAL_PEER_STREAM_H_
#define RUNTIME_REAL_PEER_STREAM_H_

#include <cstddef>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/blocking.h"
#include "runtime/clocks.h"
#include "runtime/network.h"
#include "runtime/real/keyring.h"
#include "runtime/real/socket_stream.h"
#include "runtime/real/stamps.h"
#include "runtime/task.h"

namespace google::protobuf {
class MessageLite;
}

namespace real {

// Of connections between nodes.
inline constexpr SilenceLimits kPeerSilence = {.silence_seconds = 5, .unanswered_seconds = 10};

// What a node says of itself to another. It outlives all streams.
struct Introduction {
  runtime::NodeId self;
  uint64_t cluster;  // 0: of none yet.
  runtime::Clocks* clocks;
  Stamps* stamps;
  const Keyring* keyring;
  uint32_t edition;
};

class PeerStream {
 public:
  // The first letter of who calls as a node.
  static constexpr char kFirstLetter = 'i';

  // Connects to `peer` at `address`; `blocking` looks up the name. UNAUTHENTICATED: the two nodes
  // have no protection in common, or their keys do not match. Otherwise UNAVAILABLE, the errors of
  // LookUp(), or the peer's refusal.
  static runtime::Task<absl::StatusOr<std::unique_ptr<PeerStream>>> Call(
      const Introduction* self, runtime::Blocking* blocking, runtime::NodeId peer,
      std::string address);
  // The other end of it. A caller of another cluster is turned away: FAILED_PRECONDITION, here and there.
  static runtime::Task<absl::StatusOr<std::unique_ptr<PeerStream>>> Answer(
      const Introduction* self, std::unique_ptr<SocketStream> socket);

  // The next message, into `message`, which outlives the task. UNAVAILABLE: the connection ended or broke.
  // INVALID_ARGUMENT: what came is no such message.
  runtime::Task<absl::Status> Read(google::protobuf::MessageLite* message);
  // Ends when the system has taken all of `message`, which is not needed after the call.
  runtime::Task<absl::Status> Write(const google::protobuf::MessageLite* message);

  // Of a stream made by Call().
  Protection protection() const { return protection_; }
  uint32_t peer_edition() const { return peer_edition_; }

 private:
  explicit PeerStream(std::unique_ptr<SocketStream> socket);

  // The caller's handshake. Offer() returns the peer's answer.
  runtime::Task<absl::StatusOr<Protection>> Offer(Protection protection);
  runtime::Task<absl::Status> Greet(const Introduction* self, runtime::NodeId peer);
  runtime::Task<absl::Status> AnswerOffer(const Keyring* keyring);
  // Exactly so many bytes.
  runtime::Task<absl::StatusOr<std::string>> ReadBytes(size_t bytes);
  // Takes the next message out of received_ if it is whole there.
  absl::StatusOr<bool> Parse(google::protobuf::MessageLite* message);

  const std::unique_ptr<SocketStream> socket_;
  size_t longest_;        // That a message may be: little, until both have introduced themselves.
  std::string received_;  // Those before parsed_ have been taken.
  size_t parsed_ = 0;
  Protection protection_ = Protection::kUnknown;
  uint32_t peer_edition_ = 0;
};

}  // namespace real

#endif  // RUNTIME_REAL_PEER_STREAM_H_
