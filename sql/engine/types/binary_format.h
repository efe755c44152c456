// The parts from which types build PostgreSQL's binary format (BinaryFormat in type_record.h).
#ifndef SQL_ENGINE_TYPES_BINARY_FORMAT_H_
#define SQL_ENGINE_TYPES_BINARY_FORMAT_H_

#include <boost/endian/conversion.hpp>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/text/utf8.h"
#include "sql/engine/types/type_record.h"

namespace sql {

template <typename Integer>
void AppendBigEndian(Integer value, std::string* out) {
  unsigned char bytes[sizeof(Integer)];
  boost::endian::endian_store<Integer, sizeof(Integer), boost::endian::order::big>(bytes, value);
  out->append(reinterpret_cast<const char*>(bytes), sizeof(bytes));
}

inline absl::Status InvalidBinary(absl::string_view message) {
  return SqlError(sqlstate::kInvalidBinary, message);
}

// Reads from the front of a value's bytes.
class BinaryReader {
 public:
  explicit BinaryReader(absl::string_view bytes) : rest_(bytes) {}

  template <typename Integer>
  absl::StatusOr<Integer> Read() {
    ASSIGN_OR_RETURN(const absl::string_view bytes, ReadBytes(sizeof(Integer)));
    return boost::endian::endian_load<Integer, sizeof(Integer), boost::endian::order::big>(
        reinterpret_cast<const unsigned char*>(bytes.data()));
  }

  absl::StatusOr<absl::string_view> ReadBytes(size_t count) {
    if (rest_.size() < count) {
      return SqlError(sqlstate::kProtocolViolation, "insufficient data left in message");
    }
    const absl::string_view bytes = rest_.substr(0, count);
    rest_.remove_prefix(count);
    return bytes;
  }

  // Reads text that ends with a zero byte.
  absl::StatusOr<absl::string_view> ReadTerminated() {
    ASSIGN_OR_RETURN(const absl::string_view text, ReadBytes(rest_.find('\0')));
    rest_.remove_prefix(1);
    RETURN_IF_ERROR(CheckText(text));
    return text;
  }

  absl::string_view ReadRest() { return *ReadBytes(left()); }
  size_t left() const { return rest_.size(); }

 private:
  absl::string_view rest_;
};

// A part of a value is preceded by its length, which is -1 for null.
void AppendSized(const Type& type, const Datum& value, std::string* out);
absl::StatusOr<Datum> ReadSized(const Type& type, BinaryReader* in);

void SendHeldBytes(const Type& type, const Datum& value, std::string* out);
void SendText(const Type& type, const Datum& value, std::string* out);
absl::StatusOr<Datum> ReceiveText(const Type& type, BinaryReader* in);
void SendVersionedText(const Type& type, const Datum& value, std::string* out);
absl::StatusOr<Datum> ReceiveVersionedText(const Type& type, BinaryReader* in);

// The binary format is the text format.
inline constexpr BinaryFormat kSentAsText{ReceiveText, SendText};
// The binary format is the byte 1, followed by the text format.
inline constexpr BinaryFormat kSentAsVersionedText{ReceiveVersionedText, SendVersionedText};

template <typename Integer>
void SendInteger(const Type& /*type*/, const Datum& value, std::string* out) {
  AppendBigEndian(static_cast<Integer>(value.integer()), out);
}

template <typename Integer>
absl::StatusOr<Datum> ReceiveInteger(const Type& /*type*/, BinaryReader* in) {
  ASSIGN_OR_RETURN(const Integer value, in->Read<Integer>());
  return Datum(int64_t{value});
}

template <typename Integer>
inline constexpr BinaryFormat kSentAsInteger{ReceiveInteger<Integer>, SendInteger<Integer>};

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_BINARY_FORMAT_H_
