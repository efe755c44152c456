// The list of all zones in the tz database, and their offsets over time.
#ifndef SQL_ENGINE_TYPES_TIME_ZONE_LIST_H_
#define SQL_ENGINE_TYPES_TIME_ZONE_LIST_H_

#include <cstdint>
#include <string>
#include <vector>

namespace sql {

struct ListedZone {
  std::string name;
  std::string abbreviation;
  int seconds_east = 0;
  bool daylight_saving = false;
};

// Returns the zones as they are at one moment, sorted by name. The names come from the database's
// file tzdata.zi, which the first call reads. Without that file, only UTC is listed.
std::vector<ListedZone> ListZonesAt(int64_t timestamptz);

// Likewise for the abbreviations that input accepts. They have no `name`.
std::vector<ListedZone> ListAbbreviationsAt(int64_t timestamptz);

// These list each change of the offset until the year 2100, to compare two tz databases. `name` is
// that of a zone or an abbreviation. The text is empty if the database does not define it.
std::string OffsetsOfZone(const std::string& name);
std::string OffsetsOfAllZones();

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_TIME_ZONE_LIST_H_
