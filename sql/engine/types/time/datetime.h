// Arithmetic on dates, timestamps and intervals. As in datum.h, timestamps count microseconds and
// dates count days since 2000-01-01, and both may be infinite. An out-of-range result fails with
// 22008.
#ifndef SQL_ENGINE_TYPES_TIME_DATETIME_H_
#define SQL_ENGINE_TYPES_TIME_DATETIME_H_

#include <cstdint>

#include "absl/status/statusor.h"
#include "sql/engine/types/datum.h"
#include "sql/engine/types/time/calendar.h"
#include "sql/engine/types/time/interval.h"
#include "sql/engine/types/time/time_zone.h"

namespace sql {

// Conversions between the types. A timestamptz converts to and from the local time in `zone`.
absl::StatusOr<int64_t> TimestampOfDate(int64_t date);
int64_t DateOfTimestamp(int64_t timestamp);
int64_t ToLocal(int64_t timestamptz, const TimeZone& zone);
absl::StatusOr<int64_t> FromLocal(int64_t timestamp, const TimeZone& zone);

// Implement make_date() and make_time(). A negative year is BC. Invalid fields are an error.
absl::StatusOr<int64_t> MakeDate(int64_t year, int64_t month, int64_t day);
absl::StatusOr<int64_t> MakeTime(int64_t hour, int64_t minute, double second);

absl::StatusOr<int64_t> AddToDate(int64_t date, int64_t days);

// Adds months, then days, then time. A month after January 31 is the last day of February.
absl::StatusOr<int64_t> AddToTimestamp(int64_t timestamp, const Interval& interval);
// Adds the months and days in the local time of `zone`.
absl::StatusOr<int64_t> AddToTimestamptz(int64_t timestamptz, const Interval& interval,
                                         const TimeZone& zone);
// Adds an interval to a time of day, wrapping around at midnight.
int64_t AddToTime(int64_t time, const Interval& interval);

// a - b in days and time, for both kinds of timestamps.
absl::StatusOr<Interval> SubtractTimestamps(int64_t a, int64_t b);
// Returns a - b in years, months, days and time, like age(). For timestamptz, pass local times.
absl::StatusOr<Interval> Age(int64_t a, int64_t b);

// Rounds a time, timestamp or timestamptz to `digits` fractional digits of a second, halves up.
int64_t RoundSeconds(int64_t microseconds, int digits);

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_TIME_DATETIME_H_
