#include "sql/engine/wire/message_buffer.h"

#include <algorithm>
#include <boost/endian/conversion.hpp>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/memory_error.h"

namespace sql::wire {
namespace {

constexpr size_t kLengthBytes = 4;
// The same limits as in PostgreSQL.
constexpr size_t kPacketBytesMax = 10'000;
constexpr size_t kSmallMessageBytesMax = 10'000;
constexpr size_t kPasswordBytesMax = 65'535;
constexpr size_t kAnyMessageBytesMax = 0x3fffffff;
// A buffer that grew beyond this size for a large message is freed afterwards.
constexpr size_t kKeptBytesMax = 65536;

// Reads a length field, whose value includes its own four bytes.
size_t LengthAt(absl::string_view bytes) {
  return boost::endian::load_big_u32(reinterpret_cast<const unsigned char*>(bytes.data()));
}

// Returns the maximum body size for a message type, or 0 for an unknown type.
size_t BodyBytesMax(ClientMessageType type) {
  switch (type) {
    case ClientMessageType::kBind:
    case ClientMessageType::kCopyData:
    case ClientMessageType::kFunctionCall:
    case ClientMessageType::kParse:
    case ClientMessageType::kQuery:
      return kAnyMessageBytesMax;
    case ClientMessageType::kPassword:
      return kPasswordBytesMax;
    case ClientMessageType::kClose:
    case ClientMessageType::kCopyDone:
    case ClientMessageType::kCopyFail:
    case ClientMessageType::kDescribe:
    case ClientMessageType::kExecute:
    case ClientMessageType::kFlush:
    case ClientMessageType::kSync:
    case ClientMessageType::kTerminate:
      return kSmallMessageBytesMax;
  }
  return 0;
}

}  // namespace

absl::Status TooLarge(const ClientMessage& message) {
  if (message.lacks_memory) return NodeOutOfMemory();
  return SqlError({.sqlstate = sqlstate::kLimitExceeded,
                   .message = absl::StrCat("a message of ", message.dropped_bytes,
                                           " bytes is more than this server takes"),
                   .hint = "Send large data in several statements, or with COPY."});
}

void MessageBuffer::Append(absl::string_view bytes) {
  const size_t dropped = std::min(dropping_, bytes.size());
  dropping_ -= dropped;
  bytes.remove_prefix(dropped);
  Trim();
  bytes_.erase(0, std::exchange(taken_, 0));
  bytes_.append(bytes.data(), bytes.size());
}

void MessageBuffer::Trim() {
  if (taken_ < bytes_.size() || bytes_.capacity() <= kKeptBytesMax) return;
  std::string().swap(bytes_);
  taken_ = 0;
}

size_t MessageBuffer::NextBodyBytes() const {
  if (waiting().size() < 1 + kLengthBytes || dropped_.has_value() || refuses_next_) return 0;
  const auto type = static_cast<ClientMessageType>(waiting()[0]);
  const size_t bytes = LengthAt(waiting().substr(1)) - kLengthBytes;
  const bool is_valid = bytes <= message_bytes_max_ && bytes <= BodyBytesMax(type);
  return is_valid && type != ClientMessageType::kPassword ? bytes : 0;
}

absl::StatusOr<std::optional<absl::string_view>> MessageBuffer::NextPacket() {
  if (waiting().size() < kLengthBytes) return std::nullopt;
  const size_t length = LengthAt(waiting());
  if (length < 2 * kLengthBytes || length > kPacketBytesMax) {
    return SqlError(sqlstate::kProtocolViolation, "invalid length of startup packet");
  }
  if (waiting().size() < length) return std::nullopt;
  const absl::string_view packet = waiting().substr(kLengthBytes, length - kLengthBytes);
  taken_ += length;
  return packet;
}

absl::StatusOr<std::optional<ClientMessage>> MessageBuffer::Next() {
  if (dropping_ > 0) return std::nullopt;
  if (dropped_.has_value()) return std::exchange(dropped_, std::nullopt);
  if (waiting().empty()) return std::nullopt;
  // Check the type first: if the client speaks another protocol, the length is meaningless.
  const auto type = static_cast<ClientMessageType>(waiting()[0]);
  const size_t body_bytes_max = BodyBytesMax(type);
  if (body_bytes_max == 0) {
    return SqlError(sqlstate::kProtocolViolation, absl::StrCat("invalid frontend message type ",
                                                               static_cast<uint8_t>(waiting()[0])));
  }
  if (waiting().size() < 1 + kLengthBytes) return std::nullopt;
  const size_t length = LengthAt(waiting().substr(1));
  if (length < kLengthBytes || length - kLengthBytes > body_bytes_max) {
    return SqlError(sqlstate::kProtocolViolation, "invalid message length");
  }
  const size_t body_bytes = length - kLengthBytes;
  if (body_bytes > message_bytes_max_ || refuses_next_) return Drop(type, body_bytes);
  if (waiting().size() < 1 + length) {
    // Growing step by step would copy a large message, and hold up the loop.
    if (waiting().size() > kLargeValue) bytes_.reserve(taken_ + 1 + length + kKeptBytesMax);
    return std::nullopt;
  }
  const ClientMessage message{type, waiting().substr(1 + kLengthBytes, body_bytes)};
  taken_ += 1 + length;
  return message;
}

absl::StatusOr<std::optional<ClientMessage>> MessageBuffer::Drop(ClientMessageType type,
                                                                 size_t body_bytes) {
  const size_t here = std::min(body_bytes, waiting().size() - 1 - kLengthBytes);
  taken_ += 1 + kLengthBytes + here;
  dropping_ = body_bytes - here;
  dropped_ = ClientMessage{type, {}, body_bytes, std::exchange(refuses_next_, false)};
  return Next();
}

}  // namespace sql::wire
