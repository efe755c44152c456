// What the formats of shapes and cubes share: coordinates as text and as bytes.
#ifndef SQL_EXTENSIONS_GEOMETRY_COORDINATES_H_
#define SQL_EXTENSIONS_GEOMETRY_COORDINATES_H_

#include <bit>
#include <boost/endian/conversion.hpp>
#include <cmath>
#include <cstdint>
#include <limits>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "sql/engine/types/binary_format.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/numbers/number_text.h"

namespace sql::geometry {

// Processors differ in the bits of the NaN that they compute, so all are stored alike.
inline void AppendCoordinate(double value, std::string* out) {
  if (std::isnan(value)) value = std::numeric_limits<double>::quiet_NaN();
  AppendBigEndian(std::bit_cast<uint64_t>(value), out);
}

// Takes eight bytes from the front. Returns 0 if there are fewer.
inline uint64_t TakeWord(absl::string_view* bytes) {
  if (bytes->size() < sizeof(uint64_t)) return 0;
  const auto* const start = reinterpret_cast<const unsigned char*>(bytes->data());
  bytes->remove_prefix(sizeof(uint64_t));
  return boost::endian::load_big_u64(start);
}
inline double TakeCoordinate(absl::string_view* bytes) {
  return std::bit_cast<double>(TakeWord(bytes));
}

// Reads numbers and punctuation, and skips blanks. After an error it is at the end of the text.
class CoordinateReader {
 public:
  // `what` names the type in messages.
  CoordinateReader(absl::string_view what, absl::string_view text)
      : what_(what), text_(text), rest_(absl::StripAsciiWhitespace(text)) {}

  absl::string_view rest() const { return rest_; }
  bool Sees(char mark) const { return !rest_.empty() && rest_.front() == mark; }
  bool Take(char mark) {
    if (!Sees(mark)) return false;
    Skip(1);
    return true;
  }
  void Expect(char mark) { Require(Take(mark)); }

  double Number() {
    const absl::string_view digits = rest_.substr(0, rest_.find_first_of(",()[]{}<> \t\r\n"));
    Skip(digits.size());
    const absl::StatusOr<double> number = ParseReal(kDoubleType, digits);
    if (!number.ok() && ReportOf(number.status()).sqlstate == sqlstate::kNumberOutOfRange)
      status_.Update(number.status());
    Require(number.ok());
    return number.value_or(0);
  }

  void Require(bool condition, const char* detail = "") {
    if (condition) return;
    rest_ = "";
    status_.Update(SqlError(
        {.sqlstate = sqlstate::kInvalidText,
         .message = absl::StrCat("invalid input syntax for type ", what_, ": \"", text_, "\""),
         .detail = detail}));
  }

  // Returns the first error.
  absl::Status Finish() {
    Require(rest_.empty());
    return status_;
  }

 private:
  void Skip(size_t count) { rest_ = absl::StripLeadingAsciiWhitespace(rest_.substr(count)); }

  const absl::string_view what_;
  const absl::string_view text_;
  absl::string_view rest_;
  absl::Status status_;
};

}  // namespace sql::geometry

#endif  // SQL_EXTENSIONS_GEOMETRY_COORDINATES_H_
