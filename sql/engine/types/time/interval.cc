#include "sql/engine/types/time/interval.h"

#include <cmath>
#include <cstdlib>
#include <limits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/time/calendar.h"

namespace sql {
namespace {

constexpr int kMonthDays = 30;

absl::StatusOr<Interval> Make(__int128 months, __int128 days, __int128 microseconds) {
  const auto fits = [](auto limits, __int128 value) {
    return value >= limits.min() && value <= limits.max();
  };
  if (!fits(std::numeric_limits<int32_t>(), months) ||
      !fits(std::numeric_limits<int32_t>(), days) ||
      !fits(std::numeric_limits<int64_t>(), microseconds)) {
    return SqlError(sqlstate::kDatetimeOverflow, "interval out of range");
  }
  return Interval{.months = static_cast<int32_t>(months),
                  .days = static_cast<int32_t>(days),
                  .microseconds = static_cast<int64_t>(microseconds)};
}

// Moves whole `unit`s of `small` to `large`.
template <typename Integer>
void CarryOver(Integer unit, Integer* small, Integer* large) {
  *large += *small / unit;
  *small %= unit;
}

// Gives `small` the sign of `large`.
template <typename Integer>
void AlignSigns(Integer unit, Integer* small, Integer* large) {
  if (*large > 0 && *small < 0) {
    *small += unit;
    --*large;
  } else if (*large < 0 && *small > 0) {
    *small -= unit;
    ++*large;
  }
}

// Rounds to a microsecond, which removes floating-point error.
double ToMicrosecond(double seconds) { return std::rint(seconds * kPerSecond) / kPerSecond; }

// Scales each part. Fractions of months and days spill into the next smaller part.
template <typename Function>
absl::StatusOr<Interval> Scale(const Interval& interval, Function scaled) {
  constexpr double kDaySeconds = 86'400;
  const double months = scaled(interval.months), days = scaled(interval.days);
  const double left_days = ToMicrosecond((months - std::trunc(months)) * kMonthDays);
  const double left_seconds =
      ToMicrosecond((days - std::trunc(days) + left_days - std::trunc(left_days)) * kDaySeconds);
  const double whole_days = std::trunc(left_seconds / kDaySeconds);
  const double time = std::rint(scaled(static_cast<double>(interval.microseconds)) +
                                (left_seconds - whole_days * kDaySeconds) * kPerSecond);
  // Reject NaN and values that are too large to convert to __int128.
  constexpr double kEnd = 1e30;
  if (!(std::abs(months) < kEnd && std::abs(days) < kEnd && std::abs(time) < kEnd)) {
    return Make(std::numeric_limits<int64_t>::max(), 0, 0);
  }
  return Make(static_cast<__int128>(months),
              static_cast<__int128>(days) + static_cast<__int128>(left_days) +
                  static_cast<__int128>(whole_days),
              static_cast<__int128>(time));
}

// Appends a part such as "3 days". A positive part that follows a negative part gets a plus sign.
void AppendPart(int64_t value, absl::string_view unit, bool* after_negative, std::string* text) {
  if (value == 0) return;
  absl::StrAppend(text, text->empty() ? "" : " ", *after_negative && value > 0 ? "+" : "", value,
                  " ", unit, value == 1 ? "" : "s");
  *after_negative = value < 0;
}

}  // namespace

std::string IntervalText(const Interval& interval) {
  std::string text;
  bool after_negative = false;
  AppendPart(interval.months / 12, "year", &after_negative, &text);
  AppendPart(interval.months % 12, "mon", &after_negative, &text);
  AppendPart(interval.days, "day", &after_negative, &text);
  if (interval.microseconds == 0 && !text.empty()) return text;

  const bool negative = interval.microseconds < 0;
  // Negate as unsigned, because negating the minimum int64_t overflows.
  const uint64_t size = negative ? -static_cast<uint64_t>(interval.microseconds)
                                 : static_cast<uint64_t>(interval.microseconds);
  absl::StrAppend(&text, text.empty() ? "" : " ", negative ? "-" : after_negative ? "+" : "");
  absl::StrAppendFormat(&text, "%02d:%02d:%02d", size / kPerHour, size / kPerMinute % 60,
                        size / kPerSecond % 60);
  if (size % kPerSecond != 0) {
    absl::StrAppendFormat(&text, ".%06d", size % kPerSecond);
    text.erase(text.find_last_not_of('0') + 1);
  }
  return text;
}

absl::StatusOr<Interval> Add(const Interval& a, const Interval& b) {
  return Make(__int128{a.months} + b.months, __int128{a.days} + b.days,
              __int128{a.microseconds} + b.microseconds);
}

absl::StatusOr<Interval> Subtract(const Interval& a, const Interval& b) {
  return Make(__int128{a.months} - b.months, __int128{a.days} - b.days,
              __int128{a.microseconds} - b.microseconds);
}

absl::StatusOr<Interval> Negate(const Interval& interval) { return Subtract({}, interval); }

absl::StatusOr<Interval> Multiply(const Interval& interval, double factor) {
  return Scale(interval, [factor](double part) { return part * factor; });
}

absl::StatusOr<Interval> Divide(const Interval& interval, double divisor) {
  if (divisor == 0) return SqlError(sqlstate::kDivisionByZero, "division by zero");
  return Scale(interval, [divisor](double part) { return part / divisor; });
}

absl::StatusOr<Interval> JustifyHours(const Interval& interval) {
  int64_t days = interval.days, time = interval.microseconds;
  CarryOver(kPerDay, &time, &days);
  AlignSigns(kPerDay, &time, &days);
  return Make(interval.months, days, time);
}

absl::StatusOr<Interval> JustifyDays(const Interval& interval) {
  int64_t months = interval.months, days = interval.days;
  CarryOver<int64_t>(kMonthDays, &days, &months);
  AlignSigns<int64_t>(kMonthDays, &days, &months);
  return Make(months, days, interval.microseconds);
}

absl::StatusOr<Interval> JustifyInterval(const Interval& interval) {
  int64_t months = interval.months, days = interval.days, time = interval.microseconds;
  CarryOver(kPerDay, &time, &days);
  CarryOver<int64_t>(kMonthDays, &days, &months);
  // With zero days, borrow a month if the months and the time have opposite signs.
  if (days == 0 && months != 0 && time != 0 && (months > 0) != (time > 0)) {
    days = months > 0 ? kMonthDays : -kMonthDays;
    months -= months > 0 ? 1 : -1;
  }
  AlignSigns<int64_t>(kMonthDays, &days, &months);
  AlignSigns(kPerDay, &time, &days);
  return Make(months, days, time);
}

}  // namespace sql
