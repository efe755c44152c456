#include "shardmaster/kernel/placement_request.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "runtime/base/status_macros.h"

namespace shardmaster {
namespace {

using Survive = NamedPlacement::Survive;

constexpr size_t kPlacementNameMax = 63;
// One fewer than a group can have, so that a member can be replaced.
constexpr size_t kPlacedMembersMax = 14;
// Further regions would slow each commit, so they get read-only replicas.
constexpr size_t kVotingRegionsMax = 5;

template <typename... Parts>
absl::Status BadPlacement(const Parts&... parts) {
  return absl::InvalidArgumentError(absl::StrCat(parts...));
}

bool NamesRegion(const NamedPlacement::Counts& counts, const std::string& region) {
  return std::ranges::count(counts, region, &NamedPlacement::InRegion::region) > 0;
}

absl::StatusOr<NamedPlacement::Counts> ParseCounts(const char* argument, const std::string& text,
                                                   bool with_numbers) {
  NamedPlacement::Counts counts;
  if (absl::StripAsciiWhitespace(text).empty()) return counts;
  for (const absl::string_view item : absl::StrSplit(text, ',')) {
    const size_t sign = item.find('=');
    NamedPlacement::InRegion some{std::string(absl::StripAsciiWhitespace(item.substr(0, sign)))};
    const bool counted =
        sign == absl::string_view::npos ||
        (with_numbers && absl::SimpleAtoi(item.substr(sign + 1), &some.count) && some.count > 0);
    if (some.region.empty() || !counted) {
      return BadPlacement(argument, " is a list such as '", with_numbers ? "us=2, eu=1" : "us, eu",
                          "', not '", text, "'");
    }
    if (NamesRegion(counts, some.region))
      return BadPlacement(argument, " names region \"", some.region, "\" twice");
    counts.push_back(std::move(some));
  }
  return counts;
}

absl::StatusOr<std::optional<Survive>> ParseSurvive(const std::string& text) {
  if (text.empty()) return std::optional<Survive>();
  for (const Survive each : {Survive::kNothing, Survive::kNode, Survive::kZone, Survive::kRegion}) {
    if (absl::AsciiStrToLower(text) == SurviveName(each)) return std::optional(each);
  }
  return BadPlacement("survive is 'node', 'zone', 'region' or 'nothing', not '", text, "'");
}

// Gives each of the regions voters, or else a read-only replica.
void SpreadOverRegions(const NamedPlacement::Counts& regions, std::optional<Survive> survive,
                       NamedPlacement* placement) {
  const size_t witnesses = TotalOf(placement->witnesses);
  const bool across = survive ? survive == Survive::kRegion : witnesses > 0;
  for (const NamedPlacement::InRegion& one : regions) {
    if (placement->voters.size() < (across ? kVotingRegionsMax : 1)) {
      placement->voters.push_back(one);
    } else if (!NamesRegion(placement->read_only, one.region)) {
      placement->read_only.push_back(one);
    }
  }
  const size_t least = survive == Survive::kNothing ? 1 : 3;
  while (placement->Votes() < least || placement->Votes() % 2 == 0)
    ++placement->voters.front().count;
}

// Returns a region without which no majority remains, if there is one.
std::optional<std::string> FindVitalRegion(const NamedPlacement& placement) {
  for (const std::string& region : placement.Regions()) {
    if (placement.VotesIn(region) > placement.Votes() / 2) return region;
  }
  return std::nullopt;
}

absl::Status CheckVotes(const NamedPlacement& placement) {
  const size_t votes = placement.Votes();
  if (const size_t members = votes + TotalOf(placement.read_only); members > kPlacedMembersMax)
    return BadPlacement("a placement has at most ", kPlacedMembersMax, " members, not ", members);
  if (votes % 2 == 0) {
    return BadPlacement(votes, " votes survive no more failures than ", votes - 1,
                        ": add or remove a voter or a witness");
  }
  if (TotalOf(placement.witnesses) > votes / 2)
    return BadPlacement("witnesses store no rows, so there must be more voters than witnesses");
  if (placement.survive != Survive::kNothing && votes < 3) {
    return BadPlacement("one voter cannot survive the loss of a ", SurviveName(placement.survive),
                        ": take three, or survive => 'nothing'");
  }
  const std::optional<std::string> vital = FindVitalRegion(placement);
  if (placement.survive != Survive::kRegion || !vital) return absl::OkStatus();
  return BadPlacement("region \"", *vital, "\" has ", placement.VotesIn(*vital), " of ", votes,
                      " votes, so its loss would stop the shards: spread them over three regions, "
                      "one of which may have only a witness");
}

absl::Status ChooseLeaders(const std::string& text, NamedPlacement* placement) {
  if (text == "*") return absl::OkStatus();
  ASSIGN_OR_RETURN(const NamedPlacement::Counts named,
                   ParseCounts("leaders", text, /*with_numbers=*/false));
  for (const NamedPlacement::InRegion& one : named.empty() ? placement->voters : named) {
    if (!NamesRegion(placement->voters, one.region)) {
      return BadPlacement("region \"", one.region,
                          "\" has no voter that could lead: the voters are ",
                          CountsText(placement->voters));
    }
    placement->leaders.push_back(one.region);
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<NamedPlacement> DerivePlacement(const PlacementRequest& request) {
  if (request.name.empty() || request.name.size() > kPlacementNameMax)
    return BadPlacement("the name of a placement has 1 to ", kPlacementNameMax, " bytes");
  NamedPlacement placement{.name = request.name};
  ASSIGN_OR_RETURN(const std::optional<Survive> survive, ParseSurvive(request.survive));
  ASSIGN_OR_RETURN(const NamedPlacement::Counts regions,
                   ParseCounts("regions", request.regions, /*with_numbers=*/false));
  ASSIGN_OR_RETURN(placement.voters, ParseCounts("voters", request.voters, true));
  ASSIGN_OR_RETURN(placement.witnesses, ParseCounts("witnesses", request.witnesses, true));
  ASSIGN_OR_RETURN(placement.read_only, ParseCounts("read_only", request.read_only, true));
  if (regions.empty() == placement.voters.empty())
    return BadPlacement("give either regions, such as 'us, eu', or voters, such as 'us=2, eu=1'");
  if (!regions.empty()) SpreadOverRegions(regions, survive, &placement);
  placement.survive = survive.value_or(FindVitalRegion(placement) ? Survive::kNode  //
                                                                  : Survive::kRegion);
  RETURN_IF_ERROR(CheckVotes(placement));
  RETURN_IF_ERROR(ChooseLeaders(request.leaders, &placement));
  return placement;
}

}  // namespace shardmaster
