#include "sql/engine/types/time/interval_style.h"

#include <array>
#include <cstdint>
#include <cstdlib>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "sql/engine/types/numbers/decimal.h"
#include "sql/engine/types/time/calendar.h"
#include "sql/engine/types/time/interval.h"

namespace sql {
namespace {

// Years, months, days, hours, minutes and microseconds, each with its own sign.
using IntervalParts = std::array<int64_t, 6>;
constexpr size_t kHoursPart = 3, kSecondsPart = 5;

IntervalParts SplitInterval(const Interval& interval) {
  const int64_t time = interval.microseconds;
  return {interval.months / 12, interval.months % 12,   interval.days,
          time / kPerHour,      time / kPerMinute % 60, time % kPerMinute};
}

std::string AmountText(size_t part, int64_t amount) {
  return Decimal::FromScaled(amount, part == kSecondsPart ? 6 : 0).Trimmed().ToText();
}

std::string IsoText(const Interval& interval) {
  if (interval == Interval()) return "PT0S";
  const IntervalParts parts = SplitInterval(interval);
  std::string text = "P";
  for (size_t i = 0; i < parts.size(); ++i) {
    if (i == kHoursPart && interval.microseconds != 0) text += 'T';
    if (parts[i] != 0) text += AmountText(i, parts[i]) + "YMDHMS"[i];
  }
  return text;
}

std::string VerboseText(const Interval& interval) {
  constexpr const char* kUnits[] = {"year", "mon", "day", "hour", "min", "sec"};
  const IntervalParts parts = SplitInterval(interval);
  std::string text = "@";
  int sign = 0;  // The first part sets the sign, and "ago" negates all parts.
  for (size_t i = 0; i < parts.size(); ++i) {
    if (parts[i] == 0) continue;
    if (sign == 0) sign = parts[i] < 0 ? -1 : 1;
    const bool singular = i == kSecondsPart ? std::abs(parts[i]) == kPerSecond : parts[i] == sign;
    absl::StrAppend(&text, " ", AmountText(i, sign * parts[i]), " ", kUnits[i],
                    singular ? "" : "s");
  }
  return sign == 0 ? "@ 0" : sign < 0 ? text + " ago" : text;
}

std::string StandardText(const Interval& interval) {
  if (interval == Interval()) return "0";
  IntervalParts parts = SplitInterval(interval);
  const bool negative = *absl::c_min_element(parts) < 0, positive = *absl::c_max_element(parts) > 0;
  for (int64_t& part : parts) part = std::abs(part);
  const auto [years, months, days, hours, minutes, microseconds] = parts;
  const std::string year_month = absl::StrCat(years, "-", months);
  const std::string time = absl::StrCat(hours, ":", absl::Dec(minutes, absl::kZeroPad2),
                                        microseconds < 10 * kPerSecond ? ":0" : ":",
                                        AmountText(kSecondsPart, microseconds));
  // The standard has one sign, and either years and months or days and time.
  if ((negative && positive) ||
      (interval.months != 0 && (days != 0 || interval.microseconds != 0))) {
    return absl::StrCat(interval.months < 0 ? "-" : "+", year_month,
                        interval.days < 0 ? " -" : " +", days,
                        interval.microseconds < 0 ? " -" : " +", time);
  }
  const char* const sign = negative ? "-" : "";
  if (interval.months != 0) return sign + year_month;
  return days != 0 ? absl::StrCat(sign, days, " ", time) : sign + time;
}

}  // namespace

std::string StyledIntervalText(const Interval& interval, IntervalStyle style) {
  switch (style) {
    case IntervalStyle::kIso8601:
      return IsoText(interval);
    case IntervalStyle::kPostgresVerbose:
      return VerboseText(interval);
    case IntervalStyle::kSqlStandard:
      return StandardText(interval);
    case IntervalStyle::kPostgres:
      break;
  }
  return IntervalText(interval);
}

}  // namespace sql
