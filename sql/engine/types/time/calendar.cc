#include "sql/engine/types/time/calendar.h"

#include <algorithm>

#include "absl/time/civil_time.h"

namespace sql {
namespace {

// The limits of dates and timestamps, in days and microseconds since 2000-01-01.
constexpr int64_t kFirstDay = -kJulianDay, kEndOfDates = 2'147'483'494 - kJulianDay;
constexpr int64_t kFirstTimestamp = kFirstDay * kPerDay;
constexpr int64_t kEndOfTimestamps = 9'223'371'331'200'000'000;

constexpr absl::CivilDay kEpoch(2000, 1, 1);

// Rounds toward negative infinity.
constexpr int64_t FloorDivide(int64_t a, int64_t b) { return a / b - (a % b < 0 ? 1 : 0); }

}  // namespace

bool IsDate(int64_t days) { return days >= kFirstDay && days < kEndOfDates; }

bool IsTimestamp(int64_t microseconds) {
  return microseconds >= kFirstTimestamp && microseconds < kEndOfTimestamps;
}

int64_t DaysOf(const CivilDate& date) {
  return absl::CivilDay(date.year, date.month, date.day) - kEpoch;
}

// Counts years from March, so that each leap day ends its period of 4, 100 or 400 years.
CivilDate CivilOf(int64_t days) {
  constexpr int64_t kPer400Years = 146'097, kBeforeMarch = 60;
  constexpr uint32_t kPer100Years = 36'524, kPer4Years = 1'461, kPerYear = 365;
  const int64_t since_march = days % kPer400Years - kBeforeMarch;
  const int64_t borrowed = FloorDivide(since_march, kPer400Years);
  auto day = static_cast<uint32_t>(since_march - borrowed * kPer400Years);
  const uint32_t centuries = std::min(day / kPer100Years, 3U);
  day -= centuries * kPer100Years;
  const uint32_t leap_years = day / kPer4Years;
  day %= kPer4Years;
  const uint32_t years = std::min(day / kPerYear, 3U);
  day -= years * kPerYear;
  // From March on, every five months have 153 days.
  const uint32_t months = (5 * day + 2) / 153;
  day -= (153 * months + 2) / 5;
  const int64_t first_year = 2000 + 400 * (days / kPer400Years + borrowed);
  return {.year = first_year + (100 * centuries + 4 * leap_years + years + (months + 2) / 12),
          .month = static_cast<int>((months + 2) % 12 + 1),
          .day = static_cast<int>(day + 1)};
}

int DaysInMonth(int64_t year, int month) {
  const absl::CivilMonth first(year, month);
  return static_cast<int>(absl::CivilDay(first + 1) - absl::CivilDay(first));
}

int64_t DayOf(int64_t timestamp) { return FloorDivide(timestamp, kPerDay); }

int64_t TimeOfDayOf(int64_t timestamp) { return timestamp - DayOf(timestamp) * kPerDay; }

TimeOfDay SplitTime(int64_t microseconds) {
  return {.hour = static_cast<int>(microseconds / kPerHour),
          .minute = static_cast<int>(microseconds / kPerMinute % 60),
          .second = static_cast<int>(microseconds / kPerSecond % 60),
          .microsecond = static_cast<int>(microseconds % kPerSecond)};
}

int IsoWeekdayOf(int64_t days) {
  // 2000-01-01 was a Saturday.
  const int64_t since_monday = (days + 5) - FloorDivide(days + 5, 7) * 7;
  return static_cast<int>(since_monday) + 1;
}

IsoWeek IsoWeekOf(int64_t days) {
  // A week belongs to the year that has its Thursday.
  const int64_t thursday = days + 4 - IsoWeekdayOf(days);
  const int64_t year = CivilOf(thursday).year;
  return {.year = year, .week = static_cast<int>((thursday - DaysOf({.year = year})) / 7) + 1};
}

}  // namespace sql
