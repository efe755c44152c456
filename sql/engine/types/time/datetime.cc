#include "sql/engine/types/time/datetime.h"

#include <algorithm>
#include <cmath>

#include "absl/strings/str_format.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

absl::Status Overflow(absl::string_view message) {
  return SqlError(sqlstate::kDatetimeOverflow, message);
}

absl::StatusOr<int64_t> CheckTimestamp(__int128 timestamp) {
  const auto result = static_cast<int64_t>(timestamp);
  if (result != timestamp || !IsTimestamp(result)) return Overflow("timestamp out of range");
  return result;
}

// Keeps the day of the month, or uses the last day if the new month is too short.
int64_t AddMonths(int64_t day, int32_t months) {
  CivilDate date = CivilOf(day);
  const int64_t month = date.year * 12 + (date.month - 1) + months;
  date.year = month / 12 - (month % 12 < 0 ? 1 : 0);
  date.month = static_cast<int>(month - date.year * 12) + 1;
  date.day = std::min(date.day, DaysInMonth(date.year, date.month));
  return DaysOf(date);
}

}  // namespace

absl::StatusOr<int64_t> TimestampOfDate(int64_t date) {
  if (IsInfinite(date)) return date;
  const __int128 timestamp = static_cast<__int128>(date) * kPerDay;
  const auto result = static_cast<int64_t>(timestamp);
  if (result != timestamp || !IsTimestamp(result)) {
    return Overflow("date out of range for timestamp");
  }
  return result;
}

int64_t DateOfTimestamp(int64_t timestamp) {
  return IsInfinite(timestamp) ? timestamp : DayOf(timestamp);
}

int64_t ToLocal(int64_t timestamptz, const TimeZone& zone) {
  if (IsInfinite(timestamptz)) return timestamptz;
  return timestamptz + zone.OffsetAt(timestamptz) * kPerSecond;
}

absl::StatusOr<int64_t> FromLocal(int64_t timestamp, const TimeZone& zone) {
  if (IsInfinite(timestamp)) return timestamp;
  return CheckTimestamp(static_cast<__int128>(timestamp) -
                        zone.OffsetOfLocal(timestamp) * kPerSecond);
}

absl::StatusOr<int64_t> MakeDate(int64_t year, int64_t month, int64_t day) {
  const auto refuse = [&] {
    return Overflow(
        absl::StrFormat("date field value out of range: %d-%02d-%02d", year, month, day));
  };
  constexpr int64_t kYearMax = 5'874'897;
  const int64_t counted = year < 0 ? year + 1 : year;  // There is no year 0.
  if (year == 0 || std::abs(year) > kYearMax || month < 1 || month > 12 || day < 1 ||
      day > DaysInMonth(counted, static_cast<int>(month))) {
    return refuse();
  }
  const int64_t days =
      DaysOf({.year = counted, .month = static_cast<int>(month), .day = static_cast<int>(day)});
  return IsDate(days) ? absl::StatusOr<int64_t>(days) : refuse();
}

absl::StatusOr<int64_t> MakeTime(int64_t hour, int64_t minute, double second) {
  const bool is_time =
      hour >= 0 && hour <= 24 && minute >= 0 && minute < 60 && second >= 0 && second <= 60;
  const int64_t time = is_time ? hour * kPerHour + minute * kPerMinute +
                                     static_cast<int64_t>(std::rint(second * kPerSecond))
                               : kPerDay + 1;
  if (time <= kPerDay) return time;
  return Overflow(
      absl::StrFormat("time field value out of range: %d:%02d:%02g", hour, minute, second));
}

absl::StatusOr<int64_t> AddToDate(int64_t date, int64_t days) {
  if (IsInfinite(date)) return date;
  int64_t sum = 0;
  if (__builtin_add_overflow(date, days, &sum) || !IsDate(sum))
    return Overflow("date out of range");
  return sum;
}

absl::StatusOr<int64_t> AddToTimestamp(int64_t timestamp, const Interval& interval) {
  if (IsInfinite(timestamp)) return timestamp;
  const int64_t day = DayOf(timestamp);
  const int64_t moved = interval.months == 0 ? day : AddMonths(day, interval.months);
  return CheckTimestamp((static_cast<__int128>(moved) + interval.days) * kPerDay +
                        TimeOfDayOf(timestamp) + interval.microseconds);
}

absl::StatusOr<int64_t> AddToTimestamptz(int64_t timestamptz, const Interval& interval,
                                         const TimeZone& zone) {
  if (IsInfinite(timestamptz)) return timestamptz;
  int64_t moved = timestamptz;
  // Months and days are added in local time, so each step looks up the UTC offset again.
  for (const Interval& step :
       {Interval{.months = interval.months}, Interval{.days = interval.days}}) {
    if (step == Interval{}) continue;
    ASSIGN_OR_RETURN(const int64_t local, AddToTimestamp(ToLocal(moved, zone), step));
    ASSIGN_OR_RETURN(moved, FromLocal(local, zone));
  }
  return CheckTimestamp(static_cast<__int128>(moved) + interval.microseconds);
}

int64_t AddToTime(int64_t time, const Interval& interval) {
  const int64_t moved = time % kPerDay + interval.microseconds % kPerDay;
  return (moved + kPerDay) % kPerDay;
}

absl::StatusOr<Interval> SubtractTimestamps(int64_t a, int64_t b) {
  if (IsInfinite(a) || IsInfinite(b)) return Overflow("cannot subtract infinite timestamps");
  int64_t difference = 0;
  if (__builtin_sub_overflow(a, b, &difference)) return Overflow("interval out of range");
  return JustifyHours({.microseconds = difference});
}

absl::StatusOr<Interval> Age(int64_t a, int64_t b) {
  if (IsInfinite(a) || IsInfinite(b)) return Overflow("cannot subtract infinite timestamps");
  const int64_t later = std::max(a, b), earlier = std::min(a, b);
  const CivilDate end = CivilOf(DayOf(later)), begin = CivilOf(DayOf(earlier));
  int64_t time = TimeOfDayOf(later) - TimeOfDayOf(earlier);
  int64_t days = end.day - begin.day;
  int64_t months = (end.year - begin.year) * 12 + end.month - begin.month;
  if (time < 0) {
    time += kPerDay;
    --days;
  }
  while (days < 0) {
    days += DaysInMonth(begin.year, begin.month);
    --months;
  }
  const Interval age{.months = static_cast<int32_t>(months),
                     .days = static_cast<int32_t>(days),
                     .microseconds = time};
  return a < b ? Negate(age) : age;
}

int64_t RoundSeconds(int64_t microseconds, int digits) {
  int64_t unit = 1;
  for (int i = digits; i < 6; ++i) unit *= 10;
  if (unit == 1 || IsInfinite(microseconds)) return microseconds;
  const int64_t half = microseconds < 0 ? -unit / 2 : unit / 2;
  return (microseconds + half) / unit * unit;
}

}  // namespace sql
