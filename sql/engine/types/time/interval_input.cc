// Implements ParseInterval() from interval.h, following section 8.5.4 of PostgreSQL's manual.
#include <algorithm>
#include <array>
#include <cmath>
#include <optional>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/charconv.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/modifier.h"
#include "sql/engine/types/time/calendar.h"
#include "sql/engine/types/time/datetime_tokens.h"
#include "sql/engine/types/time/interval.h"
#include "sql/engine/types/time/time_field.h"

namespace sql {
namespace datetime {
namespace {

// A number split into its integer part and its fraction: -1.5 is -1 and -0.5.
struct Quantity {
  int64_t whole = 0;
  double fraction = 0;
};

// Sums quantities of units. A fraction spills into the next smaller part of the interval.
class IntervalSum {
 public:
  absl::Status Add(TimeField unit, Quantity quantity) {
    switch (unit) {
      case TimeField::kMicrosecond:
        return AddTime(quantity, 1);
      case TimeField::kMillisecond:
        return AddTime(quantity, 1000);
      case TimeField::kSecond:
        return AddTime(quantity, kPerSecond);
      case TimeField::kMinute:
        return AddTime(quantity, kPerMinute);
      case TimeField::kHour:
        return AddTime(quantity, kPerHour);
      case TimeField::kDay:
        return AddDays(quantity, 1);
      case TimeField::kWeek:
        return AddDays(quantity, 7);
      case TimeField::kMonth:
        RETURN_IF_ERROR(Increase(&months_, quantity.whole, 1));
        return AddDays({.fraction = quantity.fraction}, 30);
      case TimeField::kYear:
        return AddYears(quantity, 1);
      case TimeField::kDecade:
        return AddYears(quantity, 10);
      case TimeField::kCentury:
        return AddYears(quantity, 100);
      case TimeField::kMillennium:
        return AddYears(quantity, 1000);
      default:
        return BadSyntax();
    }
  }

  absl::StatusOr<Interval> Finish(int sign) const {
    if (sign < 0 &&
        (std::min({years_, months_, days_}) == INT32_MIN || microseconds_ == INT64_MIN)) {
      return FieldOverflow();
    }
    Interval result{.days = sign * days_, .microseconds = sign * microseconds_};
    if (!Increase(&result.months, int64_t{years_} * 12 + months_, sign).ok()) {
      return SqlError(sqlstate::kDatetimeOverflow, "interval out of range");
    }
    return result;
  }

 private:
  template <typename Integer>
  static absl::Status Increase(Integer* sum, int64_t count, int64_t factor) {
    Integer product = 0;
    if (__builtin_mul_overflow(count, factor, &product) ||
        __builtin_add_overflow(*sum, product, sum)) {
      return FieldOverflow();
    }
    return absl::OkStatus();
  }
  absl::Status AddTime(Quantity quantity, int64_t length) {
    RETURN_IF_ERROR(Increase(&microseconds_, quantity.whole, length));
    double whole = 0;
    const double rest = std::modf(quantity.fraction * static_cast<double>(length), &whole);
    return Increase(&microseconds_, std::llrint(whole) + std::llrint(rest), 1);
  }
  absl::Status AddDays(Quantity quantity, int days) {
    RETURN_IF_ERROR(Increase(&days_, quantity.whole, days));
    double whole = 0;
    const double rest = std::modf(quantity.fraction * days, &whole);
    RETURN_IF_ERROR(Increase(&days_, std::llrint(whole), 1));
    return AddTime({.fraction = rest}, kPerDay);
  }
  absl::Status AddYears(Quantity quantity, int years) {
    RETURN_IF_ERROR(Increase(&years_, quantity.whole, years));
    return Increase(&months_, std::llrint(quantity.fraction * years * 12), 1);
  }

  int32_t years_ = 0, months_ = 0, days_ = 0;
  int64_t microseconds_ = 0;
};

// Reads "1 year 2 days 03:04:05 ago" from right to left, because a unit follows its number.
class VerboseIntervalReader {
 public:
  explicit VerboseIntervalReader(int32_t fields) : fields_(fields), unit_(LastField()) {}

  absl::StatusOr<Interval> Read(absl::string_view text) {
    ASSIGN_OR_RETURN(std::vector<Token> tokens, Tokenize(text));
    std::ranges::reverse(tokens);
    int sign = 1;
    for (const Token& token : tokens) {
      if (token.text == "ago") {
        sign = -1;
      } else if (token.kind == Token::Kind::kWord) {
        const std::optional<TimeField> unit = FindTimeField(token.text);
        if (!unit) return BadSyntax();
        unit_ = *unit;
      } else {
        RETURN_IF_ERROR(absl::StrContains(token.text, ':') ? ReadClock(token.text)
                                                           : ReadQuantity(token.text));
      }
    }
    if (seen_ == 0) return BadSyntax();
    return sum_.Finish(sign);
  }

 private:
  // Returns the default unit for a final bare number, as in interval '5' day.
  TimeField LastField() const {
    if ((fields_ & interval_fields::kSecond) != 0) return TimeField::kSecond;
    if ((fields_ & interval_fields::kMinute) != 0) return TimeField::kMinute;
    if ((fields_ & interval_fields::kHour) != 0) return TimeField::kHour;
    if ((fields_ & interval_fields::kDay) != 0) return TimeField::kDay;
    if ((fields_ & interval_fields::kMonth) != 0) return TimeField::kMonth;
    return TimeField::kYear;
  }

  // Each unit may be given once. A number before hours counts days.
  absl::Status MarkUnits(TimeField smallest, TimeField largest) {
    const uint32_t bits = (2u << static_cast<int>(largest)) - (1u << static_cast<int>(smallest));
    if ((seen_ & bits) != 0) return BadSyntax();
    seen_ |= bits;
    if (largest == TimeField::kHour) unit_ = TimeField::kDay;
    return absl::OkStatus();
  }

  absl::Status ReadClock(absl::string_view text) {
    const int sign = absl::ConsumePrefix(&text, "-") ? -1 : 1;
    ASSIGN_OR_RETURN(const Clock time, ParseClock(text, fields_ == (interval_fields::kMinute |
                                                                    interval_fields::kSecond)));
    const int64_t rest = time.minute * kPerMinute + time.second * kPerSecond + time.microsecond;
    RETURN_IF_ERROR(MarkUnits(TimeField::kMicrosecond, TimeField::kHour));
    RETURN_IF_ERROR(sum_.Add(TimeField::kHour, {sign * time.hour}));
    return sum_.Add(TimeField::kMicrosecond, {sign * rest});
  }

  absl::Status ReadQuantity(absl::string_view text) {
    const int sign = text[0] == '-' ? -1 : 1;
    ASSIGN_OR_RETURN(int64_t whole, TakeInteger(&text, INT64_MAX));
    if (absl::ConsumePrefix(&text, "-")) {  // Years and months: 1-2.
      ASSIGN_OR_RETURN(const int64_t months, TakeInteger(&text));
      if (months < 0 || months > 11 || whole != static_cast<int32_t>(whole)) return FieldOverflow();
      if (!text.empty()) return BadSyntax();
      whole = whole * 12 + sign * months;
      unit_ = TimeField::kMonth;
    }
    ASSIGN_OR_RETURN(const double fraction, ParseFraction(text));
    RETURN_IF_ERROR(sum_.Add(unit_, {whole, sign * fraction}));
    const bool has_subseconds = unit_ == TimeField::kSecond && fraction != 0;
    return MarkUnits(has_subseconds ? TimeField::kMicrosecond : unit_, unit_);
  }

  const int32_t fields_;
  TimeField unit_;
  uint32_t seen_ = 0;
  IntervalSum sum_;
};

// --- ISO 8601: P1Y2M3DT4H5M6S, P0001-02-03T04:05:06 or P00010203T040506 ---

// The part of the text before the T, or after it.
struct IsoSection {
  absl::string_view designators;
  std::array<TimeField, 4> units;
  absl::string_view separator;
  size_t packed_digits;
  TimeField packed_fraction;
};
constexpr IsoSection kIsoDate = {
    "YMDW",
    {TimeField::kYear, TimeField::kMonth, TimeField::kDay, TimeField::kWeek},
    "-",
    8,
    TimeField::kDay};
constexpr IsoSection kIsoTime = {"HMS",
                                 {TimeField::kHour, TimeField::kMinute, TimeField::kSecond},
                                 ":",
                                 6,
                                 TimeField::kMicrosecond};

absl::StatusOr<Quantity> TakeIsoQuantity(absl::string_view* text) {
  double value = 0, whole = 0;
  const absl::from_chars_result read = absl::from_chars(text->begin(), text->end(), value);
  if (read.ec != std::errc() || absl::ascii_isalpha(text->front())) return BadSyntax();
  if (std::isnan(value) || std::abs(value) > 1e15) return FieldOverflow();
  text->remove_prefix(read.ptr - text->begin());
  const double fraction = std::modf(value, &whole);
  return Quantity{std::llrint(whole), fraction};
}

// Without designators, the position of a number decides its unit.
absl::Status ReadIsoPositions(absl::string_view text, const IsoSection& section, IntervalSum* sum) {
  const absl::string_view size = absl::StripPrefix(text, "-");
  const size_t digits = std::min(size.find_first_not_of("0123456789"), size.size());
  for (size_t i = 0; i < 3; ++i) {
    ASSIGN_OR_RETURN(const Quantity quantity, TakeIsoQuantity(&text));
    if (i == 0 && text.empty() && digits == section.packed_digits) {
      RETURN_IF_ERROR(sum->Add(section.units[0], {quantity.whole / 10000}));
      RETURN_IF_ERROR(sum->Add(section.units[1], {quantity.whole / 100 % 100}));
      RETURN_IF_ERROR(sum->Add(section.units[2], {quantity.whole % 100}));
      return sum->Add(section.packed_fraction, {.fraction = quantity.fraction});
    }
    RETURN_IF_ERROR(sum->Add(section.units[i], quantity));
    if (text.empty()) return absl::OkStatus();
    if (!absl::ConsumePrefix(&text, section.separator)) break;
  }
  return BadSyntax();
}

absl::Status ReadIsoSection(absl::string_view text, const IsoSection& section, IntervalSum* sum) {
  if (!text.empty() && text.find_first_of(section.designators) == text.npos) {
    return ReadIsoPositions(text, section, sum);
  }
  for (; !text.empty(); text.remove_prefix(1)) {
    ASSIGN_OR_RETURN(const Quantity quantity, TakeIsoQuantity(&text));
    const size_t index = text.empty() ? text.npos : section.designators.find(text[0]);
    if (index == text.npos) return BadSyntax();
    RETURN_IF_ERROR(sum->Add(section.units[index], quantity));
  }
  return absl::OkStatus();
}

absl::StatusOr<Interval> ReadInterval(const Type& type, absl::string_view text) {
  if (!absl::ConsumePrefix(&text, "P"))
    return VerboseIntervalReader(IntervalFields(type)).Read(text);
  if (text.empty()) return BadSyntax();
  IntervalSum sum;
  const size_t t = text.find('T');
  RETURN_IF_ERROR(ReadIsoSection(text.substr(0, t), kIsoDate, &sum));
  if (t != text.npos) RETURN_IF_ERROR(ReadIsoSection(text.substr(t + 1), kIsoTime, &sum));
  return sum.Finish(1);
}

}  // namespace
}  // namespace datetime

absl::StatusOr<Interval> ParseInterval(const Type& type, absl::string_view text) {
  absl::StatusOr<Interval> interval =
      datetime::ReadInterval(type, absl::StripAsciiWhitespace(text));
  if (interval.status() == datetime::BadSyntax()) {
    return SqlError(sqlstate::kInvalidDatetime,
                    absl::StrCat("invalid input syntax for type interval: \"", text, "\""));
  }
  if (interval.status() == datetime::FieldOverflow()) {
    return SqlError(sqlstate::kIntervalOverflow,
                    absl::StrCat("interval field value out of range: \"", text, "\""));
  }
  return interval;
}

}  // namespace sql
