// Converts counts of days and microseconds to calendar dates and times of day. As in SQL, the
// Gregorian calendar applies to all dates.
#ifndef SQL_ENGINE_TYPES_TIME_CALENDAR_H_
#define SQL_ENGINE_TYPES_TIME_CALENDAR_H_

#include <cstdint>
#include <limits>
#include <string>

#include "absl/status/statusor.h"

namespace sql {

// The values -infinity and infinity of dates and timestamps.
inline constexpr int64_t kInfinitePast = std::numeric_limits<int64_t>::min();
inline constexpr int64_t kInfiniteFuture = std::numeric_limits<int64_t>::max();
inline bool IsInfinite(int64_t moment) {
  return moment == kInfinitePast || moment == kInfiniteFuture;
}

inline constexpr int64_t kPerSecond = 1'000'000;  // Microseconds per second.
inline constexpr int64_t kPerMinute = 60 * kPerSecond;
inline constexpr int64_t kPerHour = 60 * kPerMinute;
inline constexpr int64_t kPerDay = 24 * kPerHour;

// The Unix time and the Julian day of 2000-01-01, the epoch of dates and timestamps.
inline constexpr int64_t kUnixEpochSeconds = 946'684'800;
inline constexpr int64_t kJulianDay = 2'451'545;

// Dates go from 4714-11-24 BC to 5874897-12-31, timestamps to 294276-12-31.
bool IsDate(int64_t days);
bool IsTimestamp(int64_t microseconds);

struct CivilDate {
  int64_t year = 2000;  // Year 0 means 1 BC.
  int month = 1;        // Ranges from 1 to 12.
  int day = 1;          // Ranges from 1 to 31.
};
struct TimeOfDay {
  int hour = 0;
  int minute = 0;
  int second = 0;
  int microsecond = 0;
};

// Returns the days since 2000-01-01. An out-of-range month or day carries over.
int64_t DaysOf(const CivilDate& date);
CivilDate CivilOf(int64_t days);
int DaysInMonth(int64_t year, int month);

// Split a finite timestamp into its day and its microseconds since midnight.
int64_t DayOf(int64_t timestamp);
int64_t TimeOfDayOf(int64_t timestamp);
// `microseconds` counts from midnight.
TimeOfDay SplitTime(int64_t microseconds);

// ISO 8601's week of a day, and the year that it belongs to.
struct IsoWeek {
  int64_t year = 0;
  int week = 0;
};
IsoWeek IsoWeekOf(int64_t days);
// Returns the ISO weekday, from 1 for Monday to 7 for Sunday.
int IsoWeekdayOf(int64_t days);

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_TIME_CALENDAR_H_
