// The timestamps and durations of the cluster as SQL values.
#ifndef SQL_ENGINE_SYSTEM_TIME_VALUES_H_
#define SQL_ENGINE_SYSTEM_TIME_VALUES_H_

#include "runtime/base/time.h"
#include "sql/engine/frame/settings/exact_time.h"
#include "sql/engine/types/datum.h"

namespace sql {

// Returns null for Min(), which stands for "not yet".
inline Datum TimestamptzValue(runtime::Timestamp time) {
  return time == runtime::Timestamp::Min() ? Datum() : Datum(ToTimestamptz(time));
}
inline Datum IntervalValue(runtime::Duration length) {
  return Datum(Interval{.microseconds = length.count() / 1000});
}

}  // namespace sql

#endif  // SQL_ENGINE_SYSTEM_TIME_VALUES_H_
