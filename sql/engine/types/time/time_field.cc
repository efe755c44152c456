#include "sql/engine/types/time/time_field.h"

#include "absl/strings/match.h"

namespace sql {
namespace {

struct Spelling {
  absl::string_view name;
  TimeField field;
};

constexpr Spelling kSpellings[] = {
    {"microsecond", TimeField::kMicrosecond},
    {"microseconds", TimeField::kMicrosecond},
    {"us", TimeField::kMicrosecond},
    {"usec", TimeField::kMicrosecond},
    {"usecs", TimeField::kMicrosecond},
    {"usecond", TimeField::kMicrosecond},
    {"useconds", TimeField::kMicrosecond},
    {"millisecond", TimeField::kMillisecond},
    {"milliseconds", TimeField::kMillisecond},
    {"ms", TimeField::kMillisecond},
    {"msec", TimeField::kMillisecond},
    {"msecs", TimeField::kMillisecond},
    {"msecond", TimeField::kMillisecond},
    {"mseconds", TimeField::kMillisecond},
    {"second", TimeField::kSecond},
    {"seconds", TimeField::kSecond},
    {"s", TimeField::kSecond},
    {"sec", TimeField::kSecond},
    {"secs", TimeField::kSecond},
    {"minute", TimeField::kMinute},
    {"minutes", TimeField::kMinute},
    {"m", TimeField::kMinute},
    {"min", TimeField::kMinute},
    {"mins", TimeField::kMinute},
    {"hour", TimeField::kHour},
    {"hours", TimeField::kHour},
    {"h", TimeField::kHour},
    {"hr", TimeField::kHour},
    {"hrs", TimeField::kHour},
    {"day", TimeField::kDay},
    {"days", TimeField::kDay},
    {"d", TimeField::kDay},
    {"week", TimeField::kWeek},
    {"weeks", TimeField::kWeek},
    {"w", TimeField::kWeek},
    {"month", TimeField::kMonth},
    {"months", TimeField::kMonth},
    {"mon", TimeField::kMonth},
    {"mons", TimeField::kMonth},
    {"quarter", TimeField::kQuarter},
    {"qtr", TimeField::kQuarter},
    {"year", TimeField::kYear},
    {"years", TimeField::kYear},
    {"y", TimeField::kYear},
    {"yr", TimeField::kYear},
    {"yrs", TimeField::kYear},
    {"decade", TimeField::kDecade},
    {"decades", TimeField::kDecade},
    {"dec", TimeField::kDecade},
    {"decs", TimeField::kDecade},
    {"century", TimeField::kCentury},
    {"centuries", TimeField::kCentury},
    {"c", TimeField::kCentury},
    {"cent", TimeField::kCentury},
    {"millennium", TimeField::kMillennium},
    {"millennia", TimeField::kMillennium},
    {"mil", TimeField::kMillennium},
    {"mils", TimeField::kMillennium},
    {"dow", TimeField::kDayOfWeek},
    {"isodow", TimeField::kIsoDayOfWeek},
    {"doy", TimeField::kDayOfYear},
    {"isoyear", TimeField::kIsoYear},
    {"julian", TimeField::kJulian},
    {"epoch", TimeField::kEpoch},
    {"timezone", TimeField::kTimezone},
    {"timezone_h", TimeField::kTimezoneHour},
    {"timezone_hour", TimeField::kTimezoneHour},
    {"timezone_m", TimeField::kTimezoneMinute},
    {"timezone_minute", TimeField::kTimezoneMinute},
};

}  // namespace

std::optional<TimeField> FindTimeField(absl::string_view name) {
  constexpr size_t kSignificant = 10;  // PostgreSQL ignores further letters: "millenniums".
  for (const Spelling& spelling : kSpellings) {
    if (absl::EqualsIgnoreCase(spelling.name.substr(0, kSignificant),
                               name.substr(0, kSignificant))) {
      return spelling.field;
    }
  }
  return std::nullopt;
}

}  // namespace sql
