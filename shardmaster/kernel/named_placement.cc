#include "shardmaster/kernel/named_placement.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace shardmaster {
namespace {

size_t CountInRegion(const NamedPlacement::Counts& counts, const std::string& region) {
  const auto found = std::ranges::find(counts, region, &NamedPlacement::InRegion::region);
  return found == counts.end() ? 0 : found->count;
}

}  // namespace

size_t NamedPlacement::Votes() const { return TotalOf(voters) + TotalOf(witnesses); }

size_t NamedPlacement::VotesIn(const std::string& region) const {
  return CountInRegion(voters, region) + CountInRegion(witnesses, region);
}

size_t NamedPlacement::MembersIn(const std::string& region) const {
  return VotesIn(region) + CountInRegion(read_only, region);
}

std::vector<std::string> NamedPlacement::Regions() const {
  std::vector<std::string> regions;
  for (const Counts* counts : {&voters, &witnesses, &read_only}) {
    for (const InRegion& some : *counts) {
      if (std::ranges::count(regions, some.region) == 0) regions.push_back(some.region);
    }
  }
  return regions;
}

size_t TotalOf(const NamedPlacement::Counts& counts) {
  size_t total = 0;
  for (const NamedPlacement::InRegion& some : counts) total += some.count;
  return total;
}

const char* SurviveName(NamedPlacement::Survive survive) {
  static constexpr const char* kNames[] = {"nothing", "node", "zone", "region"};
  return kNames[static_cast<size_t>(survive)];
}

std::string CountsText(const NamedPlacement::Counts& counts) {
  return absl::StrJoin(counts, ", ", [](std::string* out, const NamedPlacement::InRegion& some) {
    absl::StrAppend(out, some.region, "=", some.count);
  });
}

}  // namespace shardmaster
