// The templates of to_char() and to_number() for numbers, such as '9,999.99' and 'FM990.0'
// (PostgreSQL's manual, section 9.8). The locale is C.
#ifndef SQL_ENGINE_EXPRESSION_FUNCTIONS_FORMATS_NUMBER_FORMAT_H_
#define SQL_ENGINE_EXPRESSION_FUNCTIONS_FORMATS_NUMBER_FORMAT_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace sql {

struct NumberItem {
  enum class Kind : uint8_t {
    kLiteral,   // One literal character.
    kNine,      // A digit that is dropped if insignificant: `9`.
    kZero,      // A digit that is always shown: `0`.
    kPoint,     // The decimal point: `.` or `D`.
    kGroup,     // The group separator: `,` or `G`.
    kSign,      // A sign next to the number: `S`.
    kSignHere,  // A plus or minus sign at this position: `SG`.
    kMinus,     // A minus sign for a negative number: `MI`.
    kPlus,      // A plus sign for a positive number: `PL`.
    kBrackets,  // Angle brackets around a negative number: `PR`.
    kOrdinal,   // The ordinal suffix: `TH`.
    kCurrency,  // The currency symbol: `L`.
    kRoman,     // Roman numerals: `RN`.
    kShift,     // Multiplication by a power of ten: `V`.
    kExponent,  // Scientific notation: `EEEE`.
    kUnpadded,  // Fill mode, which suppresses padding: `FM`.
    kNothing,   // B, C and SP have no effect in PostgreSQL.
  };
  Kind kind = Kind::kLiteral;
  absl::string_view text;  // Points into the template.
};

struct NumberFormat {
  bool Has(NumberItem::Kind kind) const { return (kinds >> static_cast<int>(kind) & 1) != 0; }

  std::vector<NumberItem> items;
  uint32_t kinds = 0;
  int whole = 0;                  // Digits before the point, including those after V.
  int fraction = 0;               // Digits after the point.
  int shift = 0;                  // The power of ten that V multiplies by.
  std::optional<int> first_zero;  // Leading zeros are written from this digit on.
  int zeros_end = 0;              // The number of digits up to the last 0.
  bool sign_leads = false;        // S comes before a digit of the whole part.
};

// Fails with 42601 for patterns that contradict each other.
absl::StatusOr<NumberFormat> ParseNumberFormat(absl::string_view text);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_FUNCTIONS_FORMATS_NUMBER_FORMAT_H_
