// Splits the text of a date, time or interval into fields (PostgreSQL's manual, appendix B.1), and
// reads the kinds of fields that these types share.
#ifndef SQL_ENGINE_TYPES_TIME_DATETIME_TOKENS_H_
#define SQL_ENGINE_TYPES_TIME_DATETIME_TOKENS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace sql::datetime {

// Errors without a message. The parser of each type turns them into its own SQL errors.
inline absl::Status BadSyntax() { return absl::InvalidArgumentError(""); }
inline absl::Status FieldOverflow() { return absl::OutOfRangeError(""); }

struct Token {
  enum class Kind : uint8_t {
    kNumber,    // A number, such as "12" or "1.5".
    kClock,     // A time of day, such as "04:05:06.7".
    kCompound,  // Parts joined by punctuation: "2024-01-31", "jan/8/99", "europe/berlin".
    kSigned,    // A number or time with a sign, such as "+02" or "-1:30".
    kWord,      // A word, such as "january" or "-infinity".
  };
  Kind kind = Kind::kNumber;
  std::string text;  // In lower case.
};
absl::StatusOr<std::vector<Token>> Tokenize(absl::string_view text);

struct Keyword {
  enum class Kind : uint8_t {
    kMonth,
    kWeekday,
    kHalfOfDay,
    kEra,
    kRelativeDay,
    kSpecial,
    kLabel,
    kDaylight,
    kNoise
  };
  Kind kind;
  // Depending on `kind`: the month's number, 1 for PM and BC, or the days from today.
  int value = 0;
};
std::optional<Keyword> FindKeyword(absl::string_view lower_case);

// Takes an optional sign and digits. Without digits it takes nothing and returns 0.
absl::StatusOr<int64_t> TakeInteger(absl::string_view* text, int64_t max = INT32_MAX);
// `text` must be empty, or a point followed only by digits.
absl::StatusOr<double> ParseFraction(absl::string_view text);

struct Clock {
  int64_t hour = 0, minute = 0, second = 0, microsecond = 0;
};
// Two numbers are minutes and seconds if `prefer_seconds` is set or a fraction follows. The hour is
// not limited.
absl::StatusOr<Clock> ParseClock(absl::string_view text, bool prefer_seconds);

}  // namespace sql::datetime

#endif  // SQL_ENGINE_TYPES_TIME_DATETIME_TOKENS_H_
