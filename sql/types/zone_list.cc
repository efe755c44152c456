#include "sql/types/zone_list.h"

#include <cstdlib>
#include <fstream>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "sql/types/calendar.h"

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

}  // namespace

std::vector<ListedZone> ListZonesAt(int64_t timestamptz) {
  static const auto* const names = new std::set<std::string>(ReadZoneNames());
  const absl::Time moment =
      absl::FromUnixSeconds(kUnixEpochSeconds) + absl::Microseconds(timestamptz);
  std::vector<ListedZone> zones;
  for (const std::string& name : *names) {
    absl::TimeZone zone;
    if (!absl::LoadTimeZone(name, &zone)) continue;
    const absl::TimeZone::CivilInfo local = zone.At(moment);
    zones.push_back({name, local.zone_abbr, local.offset, local.is_dst});
  }
  return zones;
}

}  // namespace sql
