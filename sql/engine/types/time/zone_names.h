// The names of time zones: abbreviations, and the spelling of names in the tz database.
#ifndef SQL_ENGINE_TYPES_TIME_ZONE_NAMES_H_
#define SQL_ENGINE_TYPES_TIME_ZONE_NAMES_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace sql {

// The seconds east of UTC of an abbreviation that has always meant the same offset, such as "EST".
std::optional<int> OffsetOfAbbreviation(absl::string_view upper_case);
// Whether it stands for the daylight saving time of some zone.
bool IsAbbreviationOfSummer(absl::string_view upper_case);
// Returns those of both kinds, sorted.
std::vector<absl::string_view> AllAbbreviations();
// The zone whose history defines an abbreviation that has changed its meaning, such as "MSK".
std::optional<absl::string_view> ZoneOfAbbreviation(absl::string_view upper_case);

// Capitalizes a name as the tz database does: "America/Port-au-Prince", "Etc/GMT+5".
std::string ZoneSpelling(absl::string_view name);

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_TIME_ZONE_NAMES_H_
