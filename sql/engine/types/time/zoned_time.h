// ZonedTime: a value of type timetz.
#ifndef SQL_ENGINE_TYPES_TIME_ZONED_TIME_H_
#define SQL_ENGINE_TYPES_TIME_ZONED_TIME_H_

#include <cstdint>

#include "sql/engine/types/time/calendar.h"

namespace sql {

struct ZonedTime {
  static constexpr int kOffsetMax = 16 * 3600 - 1;
  static constexpr int kOffsetBits = 21;  // Room for the widest offset that a session can have.
  static constexpr int kOffsetBias = 1 << (kOffsetBits - 1);

  int64_t time = 0;  // Microseconds since local midnight.
  int offset = 0;    // Seconds east of UTC.

  // A Datum holds one integer, which sorts by the time in UTC and then from east to west.
  int64_t Pack() const {
    return (time - offset * kPerSecond) << kOffsetBits | (kOffsetBias - offset);
  }
  static ZonedTime Unpack(int64_t packed) {
    const int east = kOffsetBias - static_cast<int>(packed & (2 * kOffsetBias - 1));
    return {(packed >> kOffsetBits) + east * kPerSecond, east};
  }
};

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_TIME_ZONED_TIME_H_
