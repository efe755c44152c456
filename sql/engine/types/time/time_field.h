// The named fields of dates, times and intervals. EXTRACT, date_trunc() and the interval parser use
// them.
#ifndef SQL_ENGINE_TYPES_TIME_TIME_FIELD_H_
#define SQL_ENGINE_TYPES_TIME_TIME_FIELD_H_

#include <cstdint>
#include <optional>

#include "absl/strings/string_view.h"

namespace sql {

enum class TimeField : uint8_t {
  // Units of time, shortest first.
  kMicrosecond,
  kMillisecond,
  kSecond,
  kMinute,
  kHour,
  kDay,
  kWeek,
  kMonth,
  kQuarter,
  kYear,
  kDecade,
  kCentury,
  kMillennium,
  // Fields that only EXTRACT accepts.
  kDayOfWeek,
  kIsoDayOfWeek,
  kDayOfYear,
  kIsoYear,
  kJulian,
  kEpoch,
  kTimezone,
  kTimezoneHour,
  kTimezoneMinute,
};

inline bool IsUnit(TimeField field) { return field <= TimeField::kMillennium; }

// Accepts all of PostgreSQL's spellings, ignoring case: "hour", "hrs", "mon" and so on.
std::optional<TimeField> FindTimeField(absl::string_view name);

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_TIME_TIME_FIELD_H_
