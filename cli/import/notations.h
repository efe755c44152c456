// Readers for the ways in which people write numbers and dates. Each returns the value in
// PostgreSQL's input syntax, or nullopt if the text is not in that notation.
#ifndef CLI_IMPORT_NOTATIONS_H_
#define CLI_IMPORT_NOTATIONS_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"

namespace cli {

// A number, and how it was written. The views point into the text that was read.
struct WrittenNumber {
  enum class Sign : uint8_t {
    kNone,
    kPlus,
    kMinus,
    kAccounting,  // Parentheses, or a minus after the digits.
  };
  std::string value = {};
  Sign sign = Sign::kNone;
  absl::string_view unit = {};   // A currency or the percent sign.
  absl::string_view whole = {};  // The digits before the decimal mark, with their group marks.
  absl::string_view group_mark = {};
  absl::string_view fraction = {};
  int whole_digits = 0;
  std::optional<int> exponent = {};
};

// `decimal_mark` is '.' or ','. The other mark, a space or an apostrophe may group digits. Much
// that can be read in this way is not meant as a number: see number_evidence.h.
std::optional<WrittenNumber> ReadNumber(absl::string_view text, char decimal_mark);

enum class DateOrder : uint8_t { kDayFirst, kMonthFirst, kYearFirst };

// Reads a date with an optional time and zone, and returns "2024-02-29[ 13:05:00[ +01:00]]".
// `order` matters only where neither a month's name nor a leading four-digit year decides it. A
// two-digit year is one of the hundred years from `first_year`; with 0, it is refused.
std::optional<std::string> ReadMoment(absl::string_view text, DateOrder order, int first_year);

// Returns the text that a spreadsheet's formula such as ="007" protects.
std::optional<std::string> ReadTextFormula(absl::string_view text);

// Whether `text` is a common way to say that a value is missing, such as "n/a".
bool IsNullMarker(absl::string_view text);

// The kind of value that a text appears to be, in any notation.
enum class ValueForm : uint8_t {
  kMissing,
  kText,
  kNumber,
  kDate,
  kBoolean,
  kCode,  // An e-mail or network address, a URL, a UUID or a time of day.
};
ValueForm FormOfValue(absl::string_view text);

}  // namespace cli

#endif  // CLI_IMPORT_NOTATIONS_H_
