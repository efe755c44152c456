// Readers for the ways in which people write numbers and dates. Each returns the value in
// PostgreSQL's input syntax, or nullopt if the text is not in that notation.
#ifndef CLI_IMPORT_NOTATIONS_H_
#define CLI_IMPORT_NOTATIONS_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"

namespace cli {

// `decimal_mark` is '.' or ','. The other mark, a space or an apostrophe may group digits. Codes
// with leading zeros and telephone numbers are not numbers, unless `allow_codes` is set.
std::optional<std::string> ReadNumber(absl::string_view text, char decimal_mark,
                                      bool allow_codes = false);

enum class DateOrder : uint8_t { kDayFirst, kMonthFirst, kYearFirst };

// Reads a date with an optional time and zone, and returns "2024-02-29[ 13:05:00[ +01:00]]".
// `order` matters only where neither a month's name nor a leading four-digit year decides it. A
// two-digit year is one of the hundred years from `first_year`; with 0, it is refused.
std::optional<std::string> ReadMoment(absl::string_view text, DateOrder order, int first_year);

// Whether `text` is a number or a date in any notation.
bool IsNumberOrDate(absl::string_view text);

}  // namespace cli

#endif  // CLI_IMPORT_NOTATIONS_H_
