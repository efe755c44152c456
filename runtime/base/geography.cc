#include "runtime/base/geography.h"

#include <algorithm>
#include <optional>
#include <string_view>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "runtime/base/status_macros.h"

namespace runtime {
namespace {

constexpr size_t kRegionNameMax = 32;

// Virginia, Oregon, Ireland, Tokyo, Sao Paulo and Sydney.
constexpr std::string_view kKnownRegions[] = {"us", "us-west", "eu", "asia", "sa", "au"};
// Round figures in milliseconds, from each of these regions to those before it.
constexpr int kKnownRoundTrips[][std::size(kKnownRegions)] = {
    {}, {60}, {70, 120}, {150, 100, 200}, {120, 180, 180, 260}, {200, 140, 260, 110, 310}};

std::optional<Duration> KnownRoundTrip(const std::string& a, const std::string& b) {
  const auto index = [](const std::string& name) {
    return std::ranges::find(kKnownRegions, name == "us-east" ? "us" : name) - kKnownRegions;
  };
  const auto [low, high] = std::minmax({index(a), index(b)});
  if (high == std::ssize(kKnownRegions)) return std::nullopt;
  return std::chrono::milliseconds(kKnownRoundTrips[high][low]);
}

}  // namespace

void RoundTrips::Set(const std::string& a, const std::string& b, Duration round_trip) {
  pairs_[std::minmax(a, b)] = round_trip;
}

bool RoundTrips::Has(const std::string& a, const std::string& b) const {
  return pairs_.contains(std::minmax(a, b));
}

Duration RoundTrips::Between(const std::string& a, const std::string& b) const {
  const auto found = pairs_.find(std::minmax(a, b));
  return found == pairs_.end() ? Duration(0) : found->second;
}

Duration RoundTrips::Longest() const {
  Duration longest{};
  for (const auto& [pair, round_trip] : pairs_) longest = std::max(longest, round_trip);
  return longest;
}

std::string RoundTrips::ToString() const {
  constexpr Duration kMillisecond = std::chrono::milliseconds(1);
  std::string text;
  for (const auto& [pair, round_trip] : pairs_) {
    const bool whole = round_trip % kMillisecond == Duration(0);
    absl::StrAppendFormat(&text, "%s%s:%s=%d%s", text.empty() ? "" : ",", pair.first, pair.second,
                          whole ? round_trip / kMillisecond : round_trip.count(),
                          whole ? "ms" : "ns");
  }
  return text;
}

absl::StatusOr<Geography> Geography::Of(std::vector<std::string> regions, RoundTrips given) {
  for (const std::string& region : regions) RETURN_IF_ERROR(CheckRegionName(region));
  for (const auto& [pair, round_trip] : given.pairs()) {
    for (const std::string& region : {pair.first, pair.second}) {
      if (std::ranges::count(regions, region) > 0) continue;
      return absl::InvalidArgumentError(
          absl::StrCat("--round-trips names the region '", region, "', which --regions lacks"));
    }
  }
  for (const std::string& a : regions) {
    for (const std::string& b : regions) {
      if (a == b || given.Has(a, b)) continue;
      const std::optional<Duration> known = KnownRoundTrip(a, b);
      if (!known) {
        return absl::InvalidArgumentError(absl::StrFormat(
            "the distance from %s to %s is unknown: add --round-trips %s:%s=50ms, or choose among "
            "us, us-west, eu, asia, sa and au",
            a, b, a, b));
      }
      given.Set(a, b, *known);
    }
  }
  Geography geography;
  geography.regions_ = std::move(regions);
  geography.round_trips_ = std::move(given);
  return geography;
}

std::string Geography::RegionOf(NodeId node) const {
  return empty() || node == NodeId() ? "" : regions_[(node.value() - 1) % regions_.size()];
}

Duration Geography::RoundTripBetween(NodeId a, NodeId b) const {
  return round_trips_.Between(RegionOf(a), RegionOf(b));
}

absl::Status CheckRegionName(const std::string& name) {
  const auto allowed = [](unsigned char c) {
    return absl::ascii_isalnum(c) || c == '-' || c == '_';
  };
  if (!name.empty() && name.size() <= kRegionNameMax && std::ranges::all_of(name, allowed) &&
      absl::ascii_isalpha(static_cast<unsigned char>(name.front()))) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(
      absl::StrCat("'", name, "' cannot name a region: start with a letter, and use at most ",
                   kRegionNameMax, " letters, digits, - and _"));
}

}  // namespace runtime
