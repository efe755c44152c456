// MessageBuffer: cuts the bytes of a client into messages.
//
//   buffer.Append(bytes);
//   ASSIGN_OR_RETURN(const std::optional<ClientMessage> message, buffer.Next());  // None: more must come.
//
// An error of it (08P01) means that nobody can say where the next message begins, so the connection must end.
// A message that is only too large is dropped as it comes, and the conversation can go on.
#ifndef SQL_WIRE_MESSAGE_BUFFER_H_
#define SQL_WIRE_MESSAGE_BUFFER_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace sql::wire {

// By their byte on the wire.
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
  kPassword = 'p',  // All that a client says to prove who it is.
  kQuery = 'Q',
  kSync = 'S',
  kTerminate = 'X',
};

struct ClientMessage {
  ClientMessageType type = ClientMessageType::kTerminate;
  // In the buffer, until that is next called.
  absl::string_view body = {};
  // Above 0: it had so many bytes, too many, and `body` is empty.
  size_t dropped_bytes = 0;
};

// What the sender of such a message is told: 54000.
absl::Status TooLarge(const ClientMessage& message);

class MessageBuffer {
 public:
  // `message_bytes_max`: of a message's body. What holds names only is never longer than 10,000.
  explicit MessageBuffer(size_t message_bytes_max) : message_bytes_max_(message_bytes_max) {}

  void Append(absl::string_view bytes);

  // The next packet of those that open a connection, which have no type.
  absl::StatusOr<std::optional<absl::string_view>> NextPacket();
  absl::StatusOr<std::optional<ClientMessage>> Next();

  // Whether the next message has come, at least its beginning, and is of this type.
  bool NextIs(ClientMessageType type) const {
    return dropping_ == 0 && !waiting().empty() && waiting()[0] == static_cast<char>(type);
  }

  // Nothing has come that was not taken.
  bool empty() const { return taken_ == bytes_.size() && dropping_ == 0; }

  void set_message_bytes_max(size_t bytes) { message_bytes_max_ = bytes; }

 private:
  absl::string_view waiting() const { return absl::string_view(bytes_).substr(taken_); }
  absl::StatusOr<std::optional<ClientMessage>> Drop(ClientMessageType type, size_t body_bytes);

  size_t message_bytes_max_;
  std::string bytes_;
  size_t taken_ = 0;  // Bytes before it belong to messages that were given.

  // Of a message that is too large: what is still to come, and what to say of it then.
  size_t dropping_ = 0;
  std::optional<ClientMessage> dropped_;
};

}  // namespace sql::wire

#endif  // SQL_WIRE_MESSAGE_BUFFER_H_
