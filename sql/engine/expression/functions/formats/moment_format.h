// The templates of to_char(), to_date() and to_timestamp(): 'YYYY-MM-DD HH24:MI:SS'.
#ifndef SQL_ENGINE_EXPRESSION_FUNCTIONS_FORMATS_MOMENT_FORMAT_H_
#define SQL_ENGINE_EXPRESSION_FUNCTIONS_FORMATS_MOMENT_FORMAT_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/types/type.h"

namespace sql {

enum class MomentField : uint8_t {
  kLiteral,  // One literal character.
  kExact,    // The fixed-format option: `FX`.
  kAmPm,
  kAmPmDots,
  kEra,
  kEraDots,
  kCentury,
  kDayName,
  kDayNameShort,
  kDayOfYear,
  kDay,
  kDayOfWeek,
  kFraction,  // FF1 to FF6: a fraction of a second with `digits` digits.
  kHour24,
  kHour12,
  kIsoDayOfYear,
  kIsoDayOfWeek,
  kIsoWeek,
  kIsoYear,  // The last `digits` digits of the ISO year.
  kJulian,
  kMinute,
  kMonthName,
  kMonthNameShort,
  kMonth,
  kMillisecond,
  kMicrosecond,
  kOffset,
  kQuarter,
  kRomanMonth,
  kSecondOfDay,
  kSecond,
  kZone,
  kZoneHour,
  kZoneMinute,
  kWeekOfYear,
  kWeekOfMonth,
  kYearWithComma,
  kYear,  // The last `digits` digits of the year.
};

struct MomentItem {
  enum class Letters : uint8_t { kUpper, kCapitalized, kLower };

  MomentField field = MomentField::kLiteral;
  int digits = 0;
  Letters letters = Letters::kUpper;
  bool unpadded = false;  // The prefix `FM`, which suppresses padding.
  bool quoted = false;
  // The letter case of the ordinal suffix, if the item has `TH` or `th`.
  enum class Ordinal : uint8_t { kNone, kUpper, kLower } ordinal = Ordinal::kNone;
  std::string text = {};  // The item as written in the template.
};

absl::StatusOr<std::vector<MomentItem>> ParseMomentFormat(absl::string_view format);

struct WrittenMoment {
  TypeId type = TypeId::kDate;  // kDate, kTime or kTimestamp, by the fields of the template.
  int64_t local = 0;
  std::optional<int> offset = {};  // Seconds east of UTC, if the template has a zone.
};
// Reads as the SQL standard demands: the whole text must match the whole template.
absl::StatusOr<WrittenMoment> ReadMomentStrictly(absl::string_view text, absl::string_view format);

// Takes one literal character of a template, or all characters of a text in double quotes.
std::vector<absl::string_view> TakeTemplateText(absl::string_view* rest);

inline constexpr const char* kMonthNames[] = {"January",   "February", "March",    "April",
                                              "May",       "June",     "July",     "August",
                                              "September", "October",  "November", "December"};
inline constexpr const char* kDayNames[] = {"Sunday",   "Monday", "Tuesday", "Wednesday",
                                            "Thursday", "Friday", "Saturday"};
inline constexpr const char* kRomanMonths[] = {"I",   "II",   "III", "IV", "V",  "VI",
                                               "VII", "VIII", "IX",  "X",  "XI", "XII"};

// "st", "nd", "rd" or "th", in upper case if `upper`.
std::string OrdinalSuffix(int64_t number, bool upper);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_FUNCTIONS_FORMATS_MOMENT_FORMAT_H_
