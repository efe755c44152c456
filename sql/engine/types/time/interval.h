// Interval text and arithmetic. Months, days and microseconds are kept separately, because months
// vary in length, and so do days under daylight saving time.
// Errors:      22008 "interval out of range".
#ifndef SQL_ENGINE_TYPES_TIME_INTERVAL_H_
#define SQL_ENGINE_TYPES_TIME_INTERVAL_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/types/datum.h"
#include "sql/engine/types/type.h"

namespace sql {

// Parses text such as "1 year 2 mons -3 days +04:05:06.7", "@ 3 hours ago" or "P1Y2M3DT4H". The
// fields of `type`, if any, determine the unit of a bare number. Fails with 22007 or 22008.
absl::StatusOr<Interval> ParseInterval(const Type& type, absl::string_view text);
// Formats an interval in the IntervalStyle "postgres".
std::string IntervalText(const Interval& interval);

absl::StatusOr<Interval> Add(const Interval& a, const Interval& b);
absl::StatusOr<Interval> Subtract(const Interval& a, const Interval& b);
absl::StatusOr<Interval> Negate(const Interval& interval);
// Fractions of a month become days, those of a day become time.
absl::StatusOr<Interval> Multiply(const Interval& interval, double factor);
absl::StatusOr<Interval> Divide(const Interval& interval, double divisor);

// These convert 24 hours to a day, 30 days to a month, or both, and give the parts the same sign.
absl::StatusOr<Interval> JustifyHours(const Interval& interval);
absl::StatusOr<Interval> JustifyDays(const Interval& interval);
absl::StatusOr<Interval> JustifyInterval(const Interval& interval);

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_TIME_INTERVAL_H_
