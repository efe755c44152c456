// PosixZone: a time zone given by a rule, such as "XYZ-1:30" or "CET-1CEST,M3.5.0,M10.5.0/3"
// (PostgreSQL's manual, appendix B.5). The text counts offsets to the west; the members count
// seconds to the east.
#ifndef SQL_ENGINE_TYPES_TIME_POSIX_ZONE_H_
#define SQL_ENGINE_TYPES_TIME_POSIX_ZONE_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"

namespace sql {

struct PosixZone {
  struct Period {
    std::string abbreviation;
    int offset = 0;
  };
  // The yearly start or end of daylight saving time.
  struct Change {
    // The POSIX date forms: `Mm.w.d` is weekday d in week w of month m, `Jn` is the day of the year
    // from 1 without February 29, and `n` is the day of the year from 0.
    enum class Kind : uint8_t { kWeekday, kDayWithoutLeap, kDayFromZero };
    Kind kind = Kind::kWeekday;
    int month = 0;
    int week = 0;
    int day = 0;
    int second = 2 * 3600;
  };

  static std::optional<PosixZone> Parse(absl::string_view upper_case);

  // At() and OffsetOfLocal() take seconds since 2000-01-01.
  const Period& At(int64_t utc) const;
  // A skipped local time takes the offset before the change, a repeated one that after it.
  int OffsetOfLocal(int64_t local) const;

  Period standard;
  std::optional<Period> daylight = {};
  Change daylight_begin = {.month = 3, .week = 2};
  Change daylight_end = {.month = 11, .week = 1};
};

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_TIME_POSIX_ZONE_H_
