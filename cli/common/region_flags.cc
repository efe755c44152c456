#include "cli/common/region_flags.h"

#include <CLI/CLI.hpp>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "cli/common/parse.h"
#include "runtime/base/format.h"
#include "runtime/base/status_macros.h"

namespace cli {

absl::StatusOr<runtime::RoundTrips> ParseRoundTrips(const std::string& text) {
  runtime::RoundTrips round_trips;
  if (text.empty()) return round_trips;
  for (const absl::string_view item : absl::StrSplit(text, ',')) {
    const std::vector<std::string> sides = absl::StrSplit(item, '=');
    const std::vector<std::string> pair = absl::StrSplit(sides.front(), ':');
    if (sides.size() != 2 || pair.size() != 2 || pair[0] == pair[1]) {
      return absl::InvalidArgumentError(absl::StrCat(
          "'", item, "' is not a round trip between two regions: write for example us:eu=80ms"));
    }
    for (const std::string& region : pair) RETURN_IF_ERROR(runtime::CheckRegionName(region));
    ASSIGN_OR_RETURN(const runtime::Duration length, ParseDuration(sides[1]));
    if (length > runtime::RoundTrips::kMax) {
      return absl::InvalidArgumentError(
          absl::StrCat("a round trip is from 0 to ",
                       runtime::FormatDuration(runtime::RoundTrips::kMax), ", not ", sides[1]));
    }
    if (round_trips.Has(pair[0], pair[1]))
      return absl::InvalidArgumentError(absl::StrCat("--round-trips has ", sides[0], " twice"));
    round_trips.Set(pair[0], pair[1], length);
  }
  return round_trips;
}

void RegionFlags::Describe(CLI::App* command) {
  command->add_option("--regions", regions_,
                      "Spread the nodes over regions with realistic delays, such as us,eu,asia");
  command->add_option("--round-trips", round_trips_,
                      "Other delays between the regions, such as us:eu=80ms,us:asia=150ms");
}

absl::StatusOr<runtime::Geography> RegionFlags::Parse() const {
  std::vector<std::string> names;
  if (!regions_.empty()) names = absl::StrSplit(regions_, ',');
  ASSIGN_OR_RETURN(runtime::RoundTrips given, ParseRoundTrips(round_trips_));
  return runtime::Geography::Of(std::move(names), std::move(given));
}

}  // namespace cli
