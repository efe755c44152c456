// to_date() and to_timestamp(): read a text that a template describes (PostgreSQL's manual, 9.8).
#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/functions/formats/moment_format.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/text/utf8.h"
#include "sql/engine/types/time/datetime.h"
#include "sql/engine/types/time/datetime_tokens.h"

namespace sql {
namespace {

using enum MomentField;

enum class Convention : uint8_t { kAny, kGregorian, kIsoWeeks };

// The fields read from a text. As in PostgreSQL, a zero counts as not given.
struct Parts {
  int64_t year = 0, century = 0, before_christ = 0, month = 0, day = 0, day_of_year = 0, julian = 0;
  int64_t week = 0, week_of_month = 0, weekday = 0;  // Sunday is 1.
  int64_t hour = 0, afternoon = 0, minute = 0, second = 0, second_of_day = 0;
  int64_t millisecond = 0, microsecond = 0;
  int64_t zone_sign = 0, zone_hour = 0, zone_minute = 0;
  Convention convention = Convention::kAny;
  int year_digits = 0;
  int second_digits = 6;
  bool twelve_hours = false;
  bool has_date = false, has_time = false;  // Whether the template has such fields.
};

constexpr const char* kHalves[] = {"AM", "PM"};
constexpr const char* kDottedHalves[] = {"A.M.", "P.M."};
constexpr const char* kEras[] = {"AD", "BC"};
constexpr const char* kDottedEras[] = {"A.D.", "B.C."};

// How a field of a template is read.
struct FieldRule {
  MomentField field;
  int64_t Parts::* target;
  Convention convention = Convention::kAny;
  // The field's width if another number follows directly. 0 means one digit per pattern letter.
  size_t width = 0;
  absl::Span<const char* const> names = {};  // The accepted words; empty for a numeric field.
};
constexpr FieldRule kFieldRules[] = {
    {kAmPm, &Parts::afternoon, Convention::kAny, 0, kHalves},
    {kAmPmDots, &Parts::afternoon, Convention::kAny, 0, kDottedHalves},
    {kEra, &Parts::before_christ, Convention::kAny, 0, kEras},
    {kEraDots, &Parts::before_christ, Convention::kAny, 0, kDottedEras},
    {kDayName, &Parts::weekday, Convention::kAny, 0, kDayNames},
    {kDayNameShort, &Parts::weekday, Convention::kAny, 0, kDayNames},
    {kMonthName, &Parts::month, Convention::kGregorian, 0, kMonthNames},
    {kMonthNameShort, &Parts::month, Convention::kGregorian, 0, kMonthNames},
    {kRomanMonth, &Parts::month, Convention::kGregorian, 0, kRomanMonths},
    {kYear, &Parts::year, Convention::kGregorian},
    {kYearWithComma, &Parts::year, Convention::kGregorian},
    {kMonth, &Parts::month, Convention::kGregorian},
    {kDay, &Parts::day, Convention::kGregorian},
    {kDayOfYear, &Parts::day_of_year, Convention::kGregorian},
    {kDayOfWeek, &Parts::weekday, Convention::kGregorian},
    {kWeekOfYear, &Parts::week, Convention::kGregorian},
    {kWeekOfMonth, &Parts::week_of_month, Convention::kGregorian},
    {kIsoYear, &Parts::year, Convention::kIsoWeeks},
    {kIsoWeek, &Parts::week, Convention::kIsoWeeks},
    {kIsoDayOfYear, &Parts::day_of_year, Convention::kIsoWeeks, 3},
    {kIsoDayOfWeek, &Parts::weekday, Convention::kIsoWeeks, 1},
    {kCentury, &Parts::century},
    {kJulian, &Parts::julian},
    {kQuarter, nullptr},
    {kHour12, &Parts::hour, Convention::kAny, 2},
    {kHour24, &Parts::hour, Convention::kAny, 2},
    {kMinute, &Parts::minute},
    {kSecond, &Parts::second},
    {kSecondOfDay, &Parts::second_of_day},
    {kMillisecond, &Parts::millisecond, Convention::kAny, 3},
    {kMicrosecond, &Parts::microsecond, Convention::kAny, 6},
    {kFraction, &Parts::microsecond},
    {kZoneHour, &Parts::zone_hour, Convention::kAny, 2},
    {kZoneMinute, &Parts::zone_minute, Convention::kAny, 2},
};

const FieldRule* RuleOf(MomentField field) {
  const FieldRule* const rule = std::ranges::find(kFieldRules, field, &FieldRule::field);
  return rule == std::end(kFieldRules) ? nullptr : rule;
}

bool BeginsWithDigit(const MomentItem& item) {
  if (item.field == kLiteral) return absl::ascii_isdigit(item.text[0]);
  const FieldRule* const rule = RuleOf(item.field);
  return rule != nullptr && rule->names.empty() && item.field != kZoneHour;
}

bool IsPartOfTime(int64_t Parts::* part) {
  return part == &Parts::hour || part == &Parts::afternoon || part == &Parts::minute ||
         part == &Parts::second || part == &Parts::second_of_day || part == &Parts::millisecond ||
         part == &Parts::microsecond;
}

bool IsSeparator(char c) { return absl::ascii_isspace(c) || absl::ascii_ispunct(c); }

template <typename... Words>
absl::Status BadMoment(const Words&... words) {
  return SqlError(sqlstate::kInvalidDatetime, absl::StrCat(words...));
}

class Reader {
 public:
  explicit Reader(absl::string_view text, bool strict = false)
      : text_(text), strict_(strict), rest_(text), exact_(strict) {}

  absl::StatusOr<Parts> Run(absl::string_view format) {
    ASSIGN_OR_RETURN(const std::vector<MomentItem> items, ParseMomentFormat(format));
    for (size_t i = 0; i < items.size() && (strict_ || !rest_.empty()); ++i) {
      if (rest_.empty()) return BadMoment("input string is too short for datetime format");
      const MomentItem& item = items[i];
      exact_ |= item.field == kExact;
      if (i == 0 || item.field != kLiteral) SkipBlanks();
      if (item.field == kLiteral) {
        if (strict_) RETURN_IF_ERROR(CheckLiteral(item));
        SkipLiteral(item);
      } else if (item.field != kExact) {
        const bool tight = i + 1 < items.size() && BeginsWithDigit(items[i + 1]) &&
                           !item.unpadded && item.ordinal == MomentItem::Ordinal::kNone;
        RETURN_IF_ERROR(ReadField(item, tight));
        surplus_ = 0;
        SkipBlanks();
      }
    }
    if (strict_ && !absl::StripLeadingAsciiWhitespace(rest_).empty())
      return BadMoment("trailing characters remain in input string after datetime format");
    return parts_;
  }

 private:
  void Skip(size_t characters) { rest_.remove_prefix(OffsetOf(rest_, characters)); }
  void SkipBlanks() {
    for (; !exact_ && !rest_.empty() && absl::ascii_isspace(rest_[0]); ++surplus_) Skip(1);
  }

  absl::Status CheckLiteral(const MomentItem& item) const {
    if (!item.quoted && !absl::StrContains("-./,':; ", item.text))
      return BadMoment("invalid datetime format separator: \"", item.text, "\"");
    if (absl::StartsWith(rest_, item.text)) return absl::OkStatus();
    return BadMoment("unmatched format character \"", item.text, "\"");
  }

  // A separator matches any separator or nothing. Other text matches any character.
  void SkipLiteral(const MomentItem& item) {
    const bool separator = !item.quoted && IsSeparator(item.text[0]);
    if (exact_ || (separator ? !rest_.empty() && IsSeparator(rest_[0]) : surplus_ <= 0)) {
      Skip(1);
    } else {
      --surplus_;
    }
  }

  absl::Status Invalid(const MomentItem& item, size_t bytes) const {
    return BadMoment("invalid value \"",
                     rest_.substr(0, OffsetOf(rest_, CharactersOf(rest_.substr(0, bytes)))),
                     "\" for \"", item.text, "\"");
  }

  absl::Status ReadField(const MomentItem& item, bool tight) {
    const FieldRule* const rule = RuleOf(item.field);
    if (rule == nullptr) {
      return SqlError(
          sqlstate::kFeatureNotSupported,
          absl::StrCat("formatting field \"", item.text, "\" is only supported in to_char"));
    }
    if (rule->convention != Convention::kAny) {
      const Convention before = std::exchange(parts_.convention, rule->convention);
      if (before != Convention::kAny && before != rule->convention) {
        return BadMoment("invalid combination of date conventions");
      }
    }
    if (item.field != kZoneHour && item.field != kZoneMinute)
      (IsPartOfTime(rule->target) ? parts_.has_time : parts_.has_date) = true;
    if (item.field == kZoneHour) ReadZoneSign();
    if (item.field == kZoneMinute && parts_.zone_sign == 0) parts_.zone_sign = 1;
    if (item.field == kFraction) parts_.second_digits = item.digits;
    if (rule->target == &Parts::year) parts_.year_digits = item.digits;
    parts_.twelve_hours |= item.field == kHour12 || rule->target == &Parts::afternoon;
    ASSIGN_OR_RETURN(const int64_t value,
                     rule->names.empty() ? ReadNumber(item, *rule, tight) : ReadName(item, *rule));
    if (rule->target == nullptr) return absl::OkStatus();
    const int64_t before = std::exchange(parts_.*rule->target, value);
    if (before == 0 || before == value) return absl::OkStatus();
    return BadMoment("conflicting values for \"", item.text, "\" field in formatting string");
  }

  // A minus that was skipped as a separator is the sign if the text had more separators than the
  // template.
  void ReadZoneSign() {
    bool negative = absl::ConsumePrefix(&rest_, "-");
    if (!negative && !absl::ConsumePrefix(&rest_, "+") && !absl::ConsumePrefix(&rest_, " ")) {
      negative = surplus_ > 0 && text_[text_.size() - rest_.size() - 1] == '-';
    }
    parts_.zone_sign = negative ? -1 : 1;
  }

  absl::StatusOr<int64_t> TakeDigits(const MomentItem& item, size_t width, bool tight) {
    rest_ = absl::StripLeadingAsciiWhitespace(rest_);
    if (tight && rest_.size() < width) {
      return BadMoment("source string too short for \"", item.text, "\" formatting field");
    }
    absl::string_view left = tight ? rest_.substr(0, width) : rest_;
    const size_t offered = left.size();
    const absl::StatusOr<int64_t> value = datetime::TakeInteger(&left);
    if (!value.ok()) {
      return SqlError(
          sqlstate::kDatetimeOverflow,
          absl::StrCat("value for \"", item.text, "\" in source string is out of range"));
    }
    if (left.size() == offered || (tight && !left.empty())) return Invalid(item, width);
    rest_.remove_prefix(offered - left.size());
    return *value;
  }

  absl::StatusOr<int64_t> ReadNumber(const MomentItem& item, const FieldRule& rule, bool tight) {
    const size_t width = item.field == kFraction ? item.digits
                         : rule.width != 0       ? rule.width
                                                 : item.text.size();
    const size_t before = rest_.size();
    ASSIGN_OR_RETURN(int64_t value, TakeDigits(item, width, tight && item.field != kYearWithComma));
    size_t digits = before - rest_.size();
    if (item.field == kYearWithComma) {
      if (!absl::ConsumePrefix(&rest_, ",")) return BadMoment("invalid input string for \"Y,YYY\"");
      const size_t following = std::min(rest_.find_first_not_of("0123456789"), rest_.size());
      ASSIGN_OR_RETURN(const int64_t years, TakeDigits(item, 3, following > 3));
      value = value * 1000 + years;
    } else if (rule.target == &Parts::year && parts_.year == 0 && item.digits < 4 && digits < 4) {
      // The year nearest to 2020 that ends in these digits.
      value += value >= 520 ? 1000 : value >= 70 && value < 100 ? 1900 : 2000;
    } else if (rule.target == &Parts::millisecond || rule.target == &Parts::microsecond) {
      for (; digits < (item.field == kMillisecond ? 3 : 6); ++digits) value *= 10;
    } else if (item.field == kIsoDayOfWeek) {
      value = value >= 7 ? 1 : value + 1;
    }
    if (item.ordinal != MomentItem::Ordinal::kNone) Skip(2);
    return value;
  }

  // Takes the longest name that fits. Months and days count from 1, the others from 0.
  absl::StatusOr<int64_t> ReadName(const MomentItem& item, const FieldRule& rule) {
    const bool is_short = item.field == kMonthNameShort || item.field == kDayNameShort;
    size_t length = 0, found = 0;
    for (size_t i = 0; i < rule.names.size(); ++i) {
      const absl::string_view name =
          absl::string_view(rule.names[i]).substr(0, is_short ? 3 : rest_.npos);
      if (name.size() <= length || !absl::StartsWithIgnoreCase(rest_, name)) continue;
      length = name.size();
      found = i;
    }
    if (length == 0) return Invalid(item, rest_.find(' '));
    rest_.remove_prefix(length);
    return static_cast<int64_t>(found) +
           (rule.target == &Parts::month || rule.target == &Parts::weekday);
  }

  const absl::string_view text_;
  const bool strict_;
  absl::string_view rest_;
  Parts parts_;
  bool exact_;  // Whether the template has `FX` (fixed format).
  // The number of characters skipped since the last field, minus the number in the template.
  int64_t surplus_ = 0;
};

absl::Status OutOfRange(absl::string_view text) {
  return SqlError(sqlstate::kDatetimeOverflow,
                  absl::StrCat("date/time field value out of range: \"", text, "\""));
}

// Combines the year, century and era. Year 0 is 1 BC.
int64_t YearOf(const Parts& parts) {
  const int64_t sign = parts.before_christ != 0 ? -1 : 1;
  const int64_t century = sign * parts.century, year = sign * parts.year;
  if (century == 0 || (year != 0 && parts.year_digits > 2)) return year < 0 ? year + 1 : year;
  if (year == 0) return (century > 0 ? century - 1 : century) * 100 + 1;
  const int64_t within = parts.year % 100 == 0 ? 100 : parts.year % 100;
  return century > 0 ? (century - 1) * 100 + within : (century + 1) * 100 - within + 1;
}

// January 4 is always in the first ISO week.
int64_t FirstIsoMonday(int64_t year) {
  const int64_t fourth = DaysOf({.year = year, .day = 4});
  return fourth - IsoWeekdayOf(fourth) + 1;
}

absl::StatusOr<int64_t> DateOf(const Parts& parts, absl::string_view text) {
  const bool iso = parts.convention == Convention::kIsoWeeks;
  CivilDate date =
      parts.julian != 0 ? CivilOf(parts.julian - kJulianDay) : CivilDate{.year = YearOf(parts)};
  if (iso && parts.week != 0) {
    const int64_t since_monday = parts.weekday == 0 ? 0 : parts.weekday > 1 ? parts.weekday - 2 : 6;
    date = CivilOf(FirstIsoMonday(date.year) + (parts.week - 1) * 7 + since_monday);
  }
  const int64_t day = parts.week_of_month != 0 ? parts.week_of_month * 7 - 6 : parts.day;
  if (day != 0) date.day = static_cast<int>(std::clamp<int64_t>(day, -1, 32));
  if (parts.month != 0) date.month = static_cast<int>(parts.month);
  const int64_t day_of_year = !iso && parts.week != 0 ? parts.week * 7 - 6 : parts.day_of_year;
  if (day_of_year != 0 && (date.month <= 1 || date.day <= 1)) {
    if (date.year == 0 && parts.before_christ == 0) {
      return BadMoment("cannot calculate day of year without year information");
    }
    const CivilDate counted =
        CivilOf((iso ? FirstIsoMonday(date.year) : DaysOf({.year = date.year})) + day_of_year - 1);
    if (iso) date = counted;
    if (counted.year != date.year) return OutOfRange(text);
    if (date.month <= 1) date.month = counted.month;
    if (date.day <= 1) date.day = counted.day;
  }
  if (date.month < 1 || date.month > 12 || date.day < 1 ||
      date.day > DaysInMonth(date.year, date.month) || !IsDate(DaysOf(date))) {
    return OutOfRange(text);
  }
  return DaysOf(date);
}

absl::StatusOr<int64_t> TimeOf(const Parts& parts, absl::string_view text) {
  int64_t hour = parts.hour != 0 ? parts.hour : parts.second_of_day / 3600;
  const int64_t minute = parts.minute != 0 ? parts.minute : parts.second_of_day / 60 % 60;
  const int64_t second = parts.second != 0 ? parts.second : parts.second_of_day % 60;
  const int64_t microsecond = parts.millisecond * 1000 + parts.microsecond;
  if (parts.twelve_hours) {
    if (hour < 1 || hour > 12) {
      return SqlError(
          {.sqlstate = sqlstate::kInvalidDatetime,
           .message = absl::StrCat("hour \"", hour, "\" is invalid for the 12-hour clock"),
           .hint = "Use the 24-hour clock, or give an hour between 1 and 12."});
    }
    hour = hour % 12 + parts.afternoon * 12;
  }
  if (std::min({hour, minute, second, microsecond}) < 0 || hour > 23 || minute > 59 ||
      second > 59 || microsecond >= kPerSecond) {
    return OutOfRange(text);
  }
  return hour * kPerHour + minute * kPerMinute + second * kPerSecond + microsecond;
}

absl::StatusOr<int> ZoneOffsetOf(const Parts& parts, absl::string_view text) {
  if (parts.zone_hour < 0 || parts.zone_hour > 15 || parts.zone_minute < 0 ||
      parts.zone_minute > 59) {
    return SqlError(sqlstate::kZoneOverflow,
                    absl::StrCat("time zone displacement out of range: \"", text, "\""));
  }
  return static_cast<int>(parts.zone_sign * (parts.zone_hour * 3600 + parts.zone_minute * 60));
}

absl::StatusOr<int64_t> ToDate(const std::string& text, const std::string& format) {
  ASSIGN_OR_RETURN(const Parts parts, Reader(text).Run(format));
  RETURN_IF_ERROR(TimeOf(parts, text).status());
  ASSIGN_OR_RETURN(const int64_t date, DateOf(parts, text));
  RETURN_IF_ERROR(ZoneOffsetOf(parts, text).status());
  return date;
}

absl::StatusOr<int64_t> ToTimestamp(const Evaluation& in, const std::string& text,
                                    const std::string& format) {
  ASSIGN_OR_RETURN(const Parts parts, Reader(text).Run(format));
  ASSIGN_OR_RETURN(const int64_t time, TimeOf(parts, text));
  ASSIGN_OR_RETURN(const int64_t date, DateOf(parts, text));
  ASSIGN_OR_RETURN(const int offset, ZoneOffsetOf(parts, text));
  ASSIGN_OR_RETURN(const int64_t midnight, TimestampOfDate(date));
  ASSIGN_OR_RETURN(
      const int64_t moment,
      FromLocal(midnight + time, parts.zone_sign != 0 ? TimeZone::OfOffset(offset) : ZoneOf(in)));
  return RoundSeconds(moment, parts.second_digits);
}

constexpr FunctionEntry kMomentReadingFunctions[] = {
    {"to_date(text, text) date", Wrap<ToDate>, kStable},
    {"to_timestamp(text, text) timestamptz", Wrap<ToTimestamp>, kStable},
};

}  // namespace

absl::StatusOr<WrittenMoment> ReadMomentStrictly(absl::string_view text, absl::string_view format) {
  ASSIGN_OR_RETURN(const Parts parts, Reader(text, /*strict=*/true).Run(format));
  ASSIGN_OR_RETURN(const int64_t time, TimeOf(parts, text));
  ASSIGN_OR_RETURN(const int64_t date, DateOf(parts, text));
  if (!parts.has_time) {
    if (!parts.has_date) return BadMoment("datetime format is not dated and not timed");
    if (parts.zone_sign != 0) return BadMoment("datetime format is zoned but not timed");
    return WrittenMoment{TypeId::kDate, date};
  }
  ASSIGN_OR_RETURN(const int64_t midnight, TimestampOfDate(parts.has_date ? date : 0));
  WrittenMoment moment{parts.has_date ? TypeId::kTimestamp : TypeId::kTime,
                       RoundSeconds(midnight + time, parts.second_digits)};
  if (parts.zone_sign != 0) {
    ASSIGN_OR_RETURN(moment.offset, ZoneOffsetOf(parts, text));
  }
  return moment;
}

FunctionEntries MomentReadingFunctions() { return kMomentReadingFunctions; }

}  // namespace sql
