#include "sql/engine/types/time/zone_list.h"

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "sql/engine/types/time/calendar.h"
#include "sql/engine/types/time/time_zone.h"
#include "sql/engine/types/time/zone_names.h"

namespace sql {

namespace {

// A zone's line is "Z name ...", and a link's line is "L target name".
std::set<std::string> ReadZoneNames() {
  const char* const folder = std::getenv("TZDIR");
  std::ifstream file(
      absl::StrCat(folder != nullptr ? folder : "/usr/share/zoneinfo", "/tzdata.zi"));
  std::set<std::string> names = {"UTC"};
  for (std::string line; std::getline(file, line);) {
    const std::vector<absl::string_view> words = absl::StrSplit(line, ' ');
    if (words.size() < 3) continue;
    if (words[0] == "Z") names.emplace(words[1]);
    if (words[0] == "L") names.emplace(words[2]);
  }
  return names;
}

const std::set<std::string>& AllZoneNames() {
  static const auto* const names = new std::set<std::string>(ReadZoneNames());
  return *names;
}

}  // namespace

std::vector<ListedZone> ListAbbreviationsAt(int64_t timestamptz) {
  std::vector<ListedZone> listed;
  for (const absl::string_view name : AllAbbreviations()) {
    const std::optional<TimeZone> zone = TimeZone::OfAbbreviation(name);
    if (!zone) continue;
    listed.push_back({.name = {},
                      .abbreviation = std::string(name),
                      .seconds_east = zone->OffsetAt(timestamptz),
                      .daylight_saving = IsAbbreviationOfSummer(name)});
  }
  return listed;
}

std::vector<ListedZone> ListZonesAt(int64_t timestamptz) {
  const absl::Time moment =
      absl::FromUnixSeconds(kUnixEpochSeconds) + absl::Microseconds(timestamptz);
  std::vector<ListedZone> zones;
  for (const std::string& name : AllZoneNames()) {
    absl::TimeZone zone;
    if (!absl::LoadTimeZone(name, &zone)) continue;
    const absl::TimeZone::CivilInfo local = zone.At(moment);
    zones.push_back({name, local.zone_abbr, local.offset, local.is_dst});
  }
  return zones;
}

std::string OffsetsOfZone(const std::string& name) {
  constexpr absl::civil_year_t kLastYear = 2100;
  absl::TimeZone zone;
  if (!absl::LoadTimeZone(ZoneOfAbbreviation(name).value_or(name), &zone)) return "";
  absl::Time moment = absl::FromCivil(absl::CivilYear(1), absl::UTCTimeZone());
  int offset = zone.At(moment).offset;
  std::string text = absl::StrCat(offset);
  absl::TimeZone::CivilTransition transition;
  while (zone.NextTransition(moment, &transition) && transition.to.year() <= kLastYear) {
    moment = std::max(zone.At(transition.to).trans, moment + absl::Seconds(1));
    const int before = std::exchange(offset, zone.At(moment).offset);
    if (offset != before) absl::StrAppend(&text, " ", absl::ToUnixSeconds(moment), " ", offset);
  }
  return text;
}

std::string OffsetsOfAllZones() {
  std::string text;
  for (const std::string& name : AllZoneNames())
    absl::StrAppend(&text, name, " ", OffsetsOfZone(name), "\n");
  return text;
}

}  // namespace sql
