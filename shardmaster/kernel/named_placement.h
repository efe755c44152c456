// NamedPlacement: the regions of a shard's voters, witnesses, read-only replicas and leader
// (SH-PLACE). These are the paper's named options of replication, and they belong to the whole
// cluster. SQL's catalog stores them, and says which keys have which (shardmaster/range_wishes.h).
#ifndef SHARDMASTER_KERNEL_NAMED_PLACEMENT_H_
#define SHARDMASTER_KERNEL_NAMED_PLACEMENT_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace shardmaster {

struct NamedPlacement {
  // The largest failure after which a majority remains. The numbers are stored.
  enum class Survive : uint8_t { kNothing, kNode, kZone, kRegion };
  struct InRegion {
    std::string region;
    uint32_t count = 1;

    friend bool operator==(const InRegion&, const InRegion&) = default;
  };
  using Counts = std::vector<InRegion>;  // Names each region at most once.

  std::string name;
  Survive survive = Survive::kNothing;
  Counts voters = {};  // Those with rows. Together with the witnesses, their number is odd.
  Counts witnesses = {};
  Counts read_only = {};
  // The regions that should lead, best first. If empty, leaders follow their clients.
  std::vector<std::string> leaders = {};

  // The number of voters and witnesses, in all regions or in one.
  size_t Votes() const;
  size_t VotesIn(const std::string& region) const;
  size_t MembersIn(const std::string& region) const;
  // Returns each region that has a member, once.
  std::vector<std::string> Regions() const;

  friend bool operator==(const NamedPlacement&, const NamedPlacement&) = default;
};

size_t TotalOf(const NamedPlacement::Counts& counts);
// Returns "nothing", "node", "zone" or "region".
const char* SurviveName(NamedPlacement::Survive survive);
// Formats counts like "us=2, eu=1".
std::string CountsText(const NamedPlacement::Counts& counts);

}  // namespace shardmaster

#endif  // SHARDMASTER_KERNEL_NAMED_PLACEMENT_H_
