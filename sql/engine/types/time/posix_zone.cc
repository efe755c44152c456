#include "sql/engine/types/time/posix_zone.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "absl/strings/strip.h"
#include "sql/engine/types/time/calendar.h"

namespace sql {
namespace {

constexpr int64_t kSecondsPerDay = kPerDay / kPerSecond;

// Each method returns false if the text does not have the expected form.
class PosixZoneReader {
 public:
  explicit PosixZoneReader(absl::string_view text) : rest_(text) {}

  bool Read(PosixZone* zone) {
    if (!TakeName(&zone->standard.abbreviation) || !TakeTime(-1, &zone->standard.offset))
      return false;
    if (rest_.empty()) return true;
    zone->daylight = PosixZone::Period{"", zone->standard.offset + 3600};
    PosixZone::Period& daylight = *zone->daylight;
    if (!TakeName(&daylight.abbreviation) || daylight.abbreviation.empty()) return false;
    if (!rest_.empty() && rest_[0] != ',' && !TakeTime(-1, &daylight.offset)) return false;
    if (rest_.empty()) return true;
    return TakeChange(&zone->daylight_begin) && TakeChange(&zone->daylight_end) && rest_.empty();
  }

 private:
  bool Take(absl::string_view token) { return absl::ConsumePrefix(&rest_, token); }

  bool TakeName(std::string* name) {
    const bool quoted = Take("<");
    *name = std::string(rest_.substr(0, rest_.find_first_of(quoted ? ">" : "0123456789,+-")));
    rest_.remove_prefix(name->size());
    return !quoted || Take(">");
  }

  bool TakeNumber(int min, int max, int* number) {
    const absl::string_view digits = rest_.substr(0, rest_.find_first_not_of("0123456789"));
    rest_.remove_prefix(digits.size());
    return absl::SimpleAtoi(digits, number) && *number >= min && *number <= max;
  }

  bool TakeTime(int sign, int* total) {
    if (!Take("+") && Take("-")) sign = -sign;
    int hours = 0, minutes = 0, seconds = 0;
    if (!TakeNumber(0, 167, &hours) || (Take(":") && !TakeNumber(0, 59, &minutes)) ||
        (Take(":") && !TakeNumber(0, 60, &seconds))) {
      return false;
    }
    *total = sign * (hours * 3600 + minutes * 60 + seconds);
    return true;
  }

  bool TakeDay(PosixZone::Change* change) {
    if (Take("M")) {
      return TakeNumber(1, 12, &change->month) && Take(".") && TakeNumber(1, 5, &change->week) &&
             Take(".") && TakeNumber(0, 6, &change->day);
    }
    using enum PosixZone::Change::Kind;
    change->kind = Take("J") ? kDayWithoutLeap : kDayFromZero;
    return TakeNumber(change->kind == kDayFromZero ? 0 : 1, 365, &change->day);
  }

  bool TakeChange(PosixZone::Change* change) {
    return Take(",") && TakeDay(change) && (!Take("/") || TakeTime(1, &change->second));
  }

  absl::string_view rest_;
};

int64_t LocalTimeOfChange(const PosixZone::Change& change, int64_t year) {
  int64_t day = DaysOf({.year = year}) + change.day;
  if (change.kind == PosixZone::Change::Kind::kWeekday) {
    const int64_t first = DaysOf({.year = year, .month = change.month});
    day = first + (change.day + 7 - IsoWeekdayOf(first)) % 7 + 7 * (change.week - 1);
    if (day >= first + DaysInMonth(year, change.month)) day -= 7;
  } else if (change.kind == PosixZone::Change::Kind::kDayWithoutLeap) {
    if (change.day < 60 || DaysInMonth(year, 2) == 28) --day;
  }
  return day * kSecondsPerDay + change.second;
}

}  // namespace

std::optional<PosixZone> PosixZone::Parse(absl::string_view upper_case) {
  PosixZone zone;
  if (!PosixZoneReader(upper_case).Read(&zone)) return std::nullopt;
  return zone;
}

const PosixZone::Period& PosixZone::At(int64_t utc) const {
  if (!daylight) return standard;
  const auto latest = [&](const Change& change, int offset_before) {
    for (int64_t year = CivilOf(utc / kSecondsPerDay).year + 1;; --year) {
      const int64_t moment = LocalTimeOfChange(change, year) - offset_before;
      if (moment <= utc) return moment;
    }
  };
  return latest(daylight_begin, standard.offset) >= latest(daylight_end, daylight->offset)
             ? *daylight
             : standard;
}

int PosixZone::OffsetOfLocal(int64_t local) const {
  if (!daylight) return standard.offset;
  const auto [low, high] = std::minmax(standard.offset, daylight->offset);
  return At(local - low).offset == high && At(local - high).offset == high ? high : low;
}

}  // namespace sql
