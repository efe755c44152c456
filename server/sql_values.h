// Converts timestamps and durations to SQL values.
#ifndef SERVER_SQL_VALUES_H_
#define SERVER_SQL_VALUES_H_

#include <cstdint>
#include <limits>

#include "runtime/base/time.h"
#include "sql/engine/types/datum.h"

namespace server {

// Timestamp:   Min() and Max() become -infinity and infinity.
inline sql::Datum ToTimestamptz(runtime::Timestamp time) {
  // The start of the year 2000, in microseconds since 1970.
  constexpr int64_t kYear2000 = 946'684'800'000'000;
  if (time == runtime::Timestamp::Min()) return sql::Datum(std::numeric_limits<int64_t>::min());
  if (time == runtime::Timestamp::Max()) return sql::Datum(std::numeric_limits<int64_t>::max());
  return sql::Datum(time.nanoseconds() / 1000 - kYear2000);
}

inline sql::Datum ToInterval(runtime::Duration length) {
  return sql::Datum(sql::Interval{.microseconds = length.count() / 1000});
}

}  // namespace server

#endif  // SERVER_SQL_VALUES_H_
