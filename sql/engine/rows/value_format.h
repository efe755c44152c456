// The numbers in the value of a stored row, for the code that encodes it and the code that cuts it.
//
// Format: docs/formats.md, "Rows".
#ifndef SQL_ENGINE_ROWS_VALUE_FORMAT_H_
#define SQL_ENGINE_ROWS_VALUE_FORMAT_H_

#include <cstdint>

namespace sql::value_format {

// The first byte of a value, unless it starts with a stamp.
inline constexpr char kFormat = 1;

// The encoding of a value. It lets a reader skip the value without knowing its type.
enum Form : uint8_t {
  kNull = 0,
  kFalse = 1,
  kTrue = 2,
  kInteger = 3,  // A zigzag varint.
  kEight = 4,    // A fixed-width value of eight bytes.
  kBytes = 5,    // Length-prefixed bytes.
  kStamp = 6,    // No data: the column has the commit timestamp that the value starts with.
};
inline constexpr int kFormBits = 3;

// The form in the header of a column.
constexpr Form FormInHeader(uint64_t header) {
  return static_cast<Form>(header & ((1 << kFormBits) - 1));
}

// The tag that starts a numeric. The scale and the digits follow.
enum class NumericForm : uint8_t {
  kNegativeInfinity = 0,
  kInfinity = 1,
  kNaN = 2,
  kSmall = 3,     // A zigzag varint.
  kPositive = 4,  // A positive number, with its digits stored as text.
  kNegative = 5,
};

}  // namespace sql::value_format

#endif  // SQL_ENGINE_ROWS_VALUE_FORMAT_H_
