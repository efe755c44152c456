// MessageFields: takes the fields of a message of PostgreSQL's protocol, one after the other.
//
// Beyond the message's end all fields are 0 or empty, and status() is an error. The message must
// outlive this object and the texts that it returns.
#ifndef SQL_SERVICES_SUBSCRIPTIONS_MESSAGE_FIELDS_H_
#define SQL_SERVICES_SUBSCRIPTIONS_MESSAGE_FIELDS_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "sql/engine/types/error.h"

namespace sql::subscriptions {

inline absl::Status UnexpectedMessage() {
  return SqlError(sqlstate::kProtocolViolation, "the publisher has sent a malformed message");
}

class MessageFields {
 public:
  explicit MessageFields(absl::string_view message) : rest_(message) {}

  absl::string_view Bytes(size_t size) {
    if (size > rest_.size()) {
      too_short_ = true;
      return rest_ = {};
    }
    const absl::string_view bytes = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return bytes;
  }
  // Takes an unsigned number of `size` bytes in network order.
  uint64_t Number(size_t size) {
    uint64_t number = 0;
    for (const char byte : Bytes(size)) number = number << 8 | static_cast<uint8_t>(byte);
    return number;
  }
  char Letter() { return static_cast<char>(Number(1)); }
  // Takes a text that ends with a zero byte.
  absl::string_view Text() {
    const absl::string_view text = Bytes(rest_.find('\0'));
    Bytes(1);
    return text;
  }

  absl::string_view rest() const { return rest_; }
  bool ok() const { return !too_short_; }
  absl::Status status() const { return ok() ? absl::OkStatus() : UnexpectedMessage(); }

 private:
  absl::string_view rest_;
  bool too_short_ = false;
};

// Encodes an unsigned number as `size` bytes in network order.
inline std::string NumberField(uint64_t number, size_t size) {
  std::string bytes(size, '\0');
  for (size_t i = size; i-- > 0; number >>= 8) bytes[i] = static_cast<char>(number);
  return bytes;
}

}  // namespace sql::subscriptions

#endif  // SQL_SERVICES_SUBSCRIPTIONS_MESSAGE_FIELDS_H_
