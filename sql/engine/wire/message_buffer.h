// MessageBuffer: splits a client's byte stream into messages.
//
//   buffer.Append(bytes);
//   ASSIGN_OR_RETURN(const std::optional<ClientMessage> message, buffer.Next());
//
// Next() returns nullopt if it needs more bytes. An error (08P01) means that framing is lost, so
// the connection must end. An oversized message is discarded as it arrives, and the connection can
// continue.
#ifndef SQL_ENGINE_WIRE_MESSAGE_BUFFER_H_
#define SQL_ENGINE_WIRE_MESSAGE_BUFFER_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace sql::wire {

// Converting a larger value may take a millisecond, so it is done beside the loop.
inline constexpr size_t kLargeValue = 128 << 10;

// Each value is the message's type byte on the wire.
enum class ClientMessageType : char {
  kBind = 'B',
  kClose = 'C',
  kCopyData = 'd',
  kCopyDone = 'c',
  kCopyFail = 'f',
  kDescribe = 'D',
  kExecute = 'E',
  kFlush = 'H',
  kFunctionCall = 'F',
  kParse = 'P',
  kPassword = 'p',  // All authentication responses, including SASL.
  kQuery = 'Q',
  kSync = 'S',
  kTerminate = 'X',
};

struct ClientMessage {
  ClientMessageType type = ClientMessageType::kTerminate;
  // Points into the MessageBuffer and is valid until its next call.
  absl::string_view body = {};
  // If nonzero, the size of an oversized message that was discarded. `body` is then empty.
  size_t dropped_bytes = 0;
  bool lacks_memory = false;  // The node had no memory for the discarded message.
};

// Returns the error for a discarded message: 54000, or 53200 if it lacked memory.
absl::Status TooLarge(const ClientMessage& message);

class MessageBuffer {
 public:
  // `message_bytes_max` limits a message's body. Messages that hold only names are always limited
  // to 10,000 bytes.
  explicit MessageBuffer(size_t message_bytes_max) : message_bytes_max_(message_bytes_max) {}

  void Append(absl::string_view bytes);

  // Returns the next startup packet. These have no type byte.
  absl::StatusOr<std::optional<absl::string_view>> NextPacket();
  absl::StatusOr<std::optional<ClientMessage>> Next();

  // Whether the next message has started to arrive and has this type.
  bool NextIs(ClientMessageType type) const {
    return dropping_ == 0 && !waiting().empty() && waiting()[0] == static_cast<char>(type);
  }

  // The size of the body that Next() is going to collect, or 0 if that is unknown or a password.
  size_t NextBodyBytes() const;
  // Makes Next() discard that message.
  void RefuseNext() { refuses_next_ = true; }
  // Frees the room of a large message, if nothing follows it. Its body is then invalid.
  void Trim();

  // Whether all received bytes have been consumed.
  bool empty() const { return taken_ == bytes_.size() && dropping_ == 0; }

  void set_message_bytes_max(size_t bytes) { message_bytes_max_ = bytes; }

 private:
  absl::string_view waiting() const { return absl::string_view(bytes_).substr(taken_); }
  absl::StatusOr<std::optional<ClientMessage>> Drop(ClientMessageType type, size_t body_bytes);

  size_t message_bytes_max_;
  std::string bytes_;
  size_t taken_ = 0;  // The number of leading bytes already returned as messages.

  // For an oversized message: the bytes still to discard, and the placeholder to return afterwards.
  size_t dropping_ = 0;
  std::optional<ClientMessage> dropped_;
  bool refuses_next_ = false;
};

}  // namespace sql::wire

#endif  // SQL_ENGINE_WIRE_MESSAGE_BUFFER_H_
