#include "sql/engine/types/time/time_zone.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/time/time.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/time/calendar.h"
#include "sql/engine/types/time/posix_zone.h"
#include "sql/engine/types/time/zone_names.h"

namespace sql {

struct TimeZone::Rules {
  std::string name;
  absl::TimeZone zone = {};
  std::optional<PosixZone> rule = {};  // If set, it is used instead of `zone`.
  // For an abbreviation that `zone` has used: the offset that it has meant since each moment.
  std::map<absl::Time, int> meanings = {};

  int MeaningAt(absl::Time moment) const {
    const auto later = meanings.upper_bound(moment);
    return (later == meanings.begin() ? later : std::prev(later))->second;
  }
};

namespace {

constexpr size_t kNameMax = 255;
constexpr int kHourMax = 167;  // A week: the limit of POSIX.

absl::Time TimeOf(int64_t timestamp) {
  return absl::FromUnixMicros(0) + absl::Seconds(kUnixEpochSeconds) + absl::Microseconds(timestamp);
}

int64_t SecondsOf(int64_t timestamp) {
  return absl::ToUnixSeconds(TimeOf(timestamp)) - kUnixEpochSeconds;
}

// Accepts only well-formed zone names, so that no file outside the tz database is read.
bool IsName(absl::string_view name) {
  const auto fits = [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || absl::StrContains("/_+-", c);
  };
  return !name.empty() && name.size() <= kNameMax && absl::ascii_isalpha(name[0]) &&
         std::all_of(name.begin(), name.end(), fits) && !absl::EqualsIgnoreCase(name, "localtime");
}

std::map<absl::Time, int> MeaningsOf(absl::string_view abbreviation, absl::TimeZone zone) {
  std::map<absl::Time, int> meanings;
  absl::TimeZone::CivilTransition transition;
  for (absl::Time moment = absl::InfinitePast(); zone.NextTransition(moment, &transition);) {
    moment = std::max(zone.At(transition.to).trans, moment + absl::Seconds(1));
    const absl::TimeZone::CivilInfo info = zone.At(moment);
    if (info.zone_abbr == abbreviation) meanings[moment] = info.offset;
  }
  return meanings;
}

}  // namespace

TimeZone::TimeZone() {
  static const auto* const kUtc =
      new std::shared_ptr<const Rules>(new Rules{.name = "UTC", .zone = absl::UTCTimeZone()});
  rules_ = *kUtc;
}

TimeZone TimeZone::OfOffset(int seconds_east) {
  return TimeZone(std::make_shared<const Rules>(
      Rules{.name = absl::StrCat("<", OffsetText(seconds_east), ">", OffsetText(-seconds_east)),
            .rule = PosixZone{.standard = {OffsetText(seconds_east), seconds_east}}}));
}

std::optional<TimeZone> TimeZone::OfAbbreviation(absl::string_view name) {
  thread_local std::map<std::string, TimeZone> known;
  const std::string upper = absl::AsciiStrToUpper(name);
  if (const auto found = known.find(upper); found != known.end()) return found->second;
  if (const std::optional<int> offset = OffsetOfAbbreviation(upper)) {
    return known[upper] = upper == "UTC" ? TimeZone() : OfOffset(*offset);
  }
  const std::optional<absl::string_view> place = ZoneOfAbbreviation(upper);
  absl::TimeZone zone;
  if (!place || !absl::LoadTimeZone(*place, &zone)) return std::nullopt;
  return known[upper] = TimeZone(std::make_shared<const Rules>(
             Rules{.name = upper, .zone = zone, .meanings = MeaningsOf(upper, zone)}));
}

std::optional<TimeZone> TimeZone::OfNameOrRule(absl::string_view name) {
  if (name.size() > kNameMax) return std::nullopt;
  const std::string upper = absl::AsciiStrToUpper(name);
  if (IsName(name)) {
    for (const std::string& spelling : {ZoneSpelling(name), upper, std::string(name)}) {
      absl::TimeZone zone;
      if (!absl::LoadTimeZone(spelling, &zone)) continue;
      return TimeZone(std::make_shared<const Rules>(Rules{.name = spelling, .zone = zone}));
    }
  }
  std::optional<PosixZone> rule = PosixZone::Parse(upper);
  if (!rule) return std::nullopt;
  return TimeZone(std::make_shared<const Rules>(Rules{.name = upper, .rule = std::move(rule)}));
}

absl::StatusOr<TimeZone> TimeZone::Find(absl::string_view name) {
  if (std::optional<TimeZone> zone = OfAbbreviation(name)) return *std::move(zone);
  if (std::optional<TimeZone> zone = OfNameOrRule(name)) return *std::move(zone);
  return SqlError(sqlstate::kInvalidParameter,
                  absl::StrCat("time zone \"", name, "\" not recognized"));
}

absl::StatusOr<TimeZone> TimeZone::FromSetting(absl::string_view text) {
  double hours = 0;
  if (absl::SimpleAtod(text, &hours) && std::abs(hours) <= kHourMax) {
    return OfOffset(static_cast<int>(hours * 3600));
  }
  if (std::optional<TimeZone> zone = OfNameOrRule(text)) return *std::move(zone);
  return SqlError(sqlstate::kInvalidParameter,
                  absl::StrCat("invalid value for parameter \"TimeZone\": \"", text, "\""));
}

const std::string& TimeZone::name() const { return rules_->name; }

bool TimeZone::IsFixed() const {
  if (rules_->rule) return !rules_->rule->daylight;
  absl::TimeZone::CivilTransition transition;
  return !rules_->zone.NextTransition(absl::InfinitePast(), &transition);
}

int TimeZone::OffsetAt(int64_t timestamptz) const {
  if (rules_->rule) return rules_->rule->At(SecondsOf(timestamptz)).offset;
  if (!rules_->meanings.empty()) return rules_->MeaningAt(TimeOf(timestamptz));
  return rules_->zone.At(TimeOf(timestamptz)).offset;
}

int TimeZone::OffsetOfLocal(int64_t timestamp) const {
  if (rules_->rule) return rules_->rule->OffsetOfLocal(SecondsOf(timestamp));
  const absl::CivilSecond local = absl::ToCivilSecond(TimeOf(timestamp), absl::UTCTimeZone());
  const absl::TimeZone::TimeInfo found = rules_->zone.At(local);
  const bool twice = found.kind == absl::TimeZone::TimeInfo::REPEATED;
  const absl::Time moment = twice ? found.post : found.pre;
  if (!rules_->meanings.empty()) return rules_->MeaningAt(moment);
  return static_cast<int>(absl::ToUnixSeconds(TimeOf(timestamp)) - absl::ToUnixSeconds(moment));
}

std::string TimeZone::AbbreviationAt(int64_t timestamptz) const {
  if (rules_->rule) return rules_->rule->At(SecondsOf(timestamptz)).abbreviation;
  return rules_->zone.At(TimeOf(timestamptz)).zone_abbr;
}

std::string OffsetText(int seconds_east) {
  const int size = std::abs(seconds_east);
  std::string text = absl::StrFormat("%c%02d", seconds_east < 0 ? '-' : '+', size / 3600);
  if (size % 3600 != 0) absl::StrAppendFormat(&text, ":%02d", size / 60 % 60);
  if (size % 60 != 0) absl::StrAppendFormat(&text, ":%02d", size % 60);
  return text;
}

}  // namespace sql
