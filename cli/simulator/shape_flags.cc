#include "cli/simulator/shape_flags.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "cli/common/parse.h"
#include "runtime/format.h"
#include "runtime/status_macros.h"

namespace cli {
namespace {

constexpr int kSimulatedNodesMin = 3;
constexpr int kSimulatedNodesMax = 100;

}  // namespace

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

void ShapeFlags::Describe(CLI::App* command) {
  command->add_option("--nodes", nodes_, "The number of nodes in a cluster that runs SQL")
      ->check(CLI::Range(kSimulatedNodesMin, kSimulatedNodesMax));
  regions_.Describe(command);
  command->add_option("--delay", delay_,
                      "The mean of a random delay for each of its messages, such as 40ms");
}

absl::StatusOr<simulation::ClusterShape> ShapeFlags::Parse() const {
  simulation::ClusterShape shape;
  if (nodes_ != 0) shape.nodes = nodes_;
  if (!delay_.empty()) {
    ASSIGN_OR_RETURN(shape.delay, ParseDuration(delay_));
    if (*shape.delay <= runtime::Duration(0))
      return absl::InvalidArgumentError("--delay must be above 0");
  }
  ASSIGN_OR_RETURN(shape.geography, regions_.Parse());
  if (shape.geography.empty()) return shape;
  const auto regions = static_cast<int>(shape.geography.regions().size());
  if (!shape.nodes) shape.nodes = std::clamp(regions, kSimulatedNodesMin, kSimulatedNodesMax);
  if (*shape.nodes >= regions) return shape;
  return absl::InvalidArgumentError(
      absl::StrCat(*shape.nodes, " nodes are too few for ", regions, " regions"));
}

std::string FlagsOf(const simulation::ClusterShape& shape) {
  std::string flags;
  if (shape.nodes) absl::StrAppend(&flags, " --nodes ", *shape.nodes);
  if (shape.delay) absl::StrAppend(&flags, " --delay ", shape.delay->count(), "ns");
  if (!shape.geography.empty())
    absl::StrAppend(&flags, " --regions ", absl::StrJoin(shape.geography.regions(), ","));
  const std::string round_trips = shape.geography.round_trips().ToString();
  if (!round_trips.empty()) absl::StrAppend(&flags, " --round-trips ", round_trips);
  return flags;
}

}  // namespace cli
