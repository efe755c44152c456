#include "shardmaster/kernel/placements.h"

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "shardmaster/kernel/ledger.h"
#include "shardmaster/kernel/relief.h"
#include "shardmaster/kernel/sizes.h"

namespace shardmaster {
namespace {

std::string FindShortQuota(const Ledger& ledger, size_t shard) {
  const Ledger::Wants& wants = ledger.wants(shard);
  const std::string wanted = absl::StrCat(wants.rules->replicas, " replicas are wanted");
  if (wants.votes + 1 < wants.rules->replicas) {
    return absl::StrCat(wanted, ", and there are nodes for ", wants.votes);
  }
  for (const Ledger::Quota& quota : wants.quotas) {
    const auto staying = static_cast<size_t>(
        std::ranges::count_if(ledger.seats(shard), [&](const Ledger::Seat& seat) {
          return seat.quota == &quota && !seat.copying && !ledger.Leaving(seat);
        }));
    if (staying >= quota.count) continue;
    if (quota.region.empty())
      return absl::StrCat(wanted, ", and ", staying, " are where they may stay");
    static constexpr const char* kMembers[] = {"voters", "witnesses", "read-only replicas"};
    return absl::StrCat("it has ", staying, " of ", quota.count, " ",
                        kMembers[static_cast<size_t>(quota.role)], " in region ", quota.region);
  }
  return "";
}

// The conditions that only a named placement has.
std::string FindUnmetOfPlacement(const Ledger& ledger, size_t shard) {
  const NamedPlacement& placement = *ledger.wants(shard).rules->placement;
  if (!ledger.IsSettled(shard)) return "it still has a replica that the placement does not ask for";
  for (const Ledger::Seat& seat : ledger.seats(shard)) {
    const size_t zone = ledger.node(seat.node).zone;
    if (placement.survive >= NamedPlacement::Survive::kZone &&
        ledger.CrowdAt(shard, zone).second > placement.Votes() / 2) {
      return absl::StrCat("zone ", ledger.zone(zone).name, " has a majority of its votes");
    }
  }
  return "";
}

std::string FindUnmet(const Ledger& ledger, size_t shard) {
  if (std::string unmet = FindShortQuota(ledger, shard); !unmet.empty()) return unmet;
  const auto silent = std::ranges::count_if(ledger.seats(shard), [&](const Ledger::Seat& seat) {
    return !seat.member->learner() && !ledger.Leaving(seat) && !ledger.node(seat.node).alive();
  });
  if (silent > 0) return absl::StrCat(silent, " of its replicas are on nodes that do not answer");
  const Rules& rules = *ledger.wants(shard).rules;
  if (rules.placement) {
    if (std::string unmet = FindUnmetOfPlacement(ledger, shard); !unmet.empty()) return unmet;
  }
  if (ledger.LeaderRank(shard, ledger.leader(shard)) == 0) return "";
  const Ledger::Zone& zone = ledger.zone(ledger.node(ledger.leader(shard)).zone);
  if (!rules.placement)
    return absl::StrCat("its leader is in zone ", zone.name, ", and wanted in zone ",
                        rules.leader_zone);
  // The shard is settled, so only a list of leaders can rank its leader low.
  return absl::StrCat("its leader is in region ", zone.region, ", and wanted in region ",
                      rules.placement->leaders.front());
}

void AddProgress(const Ledger& ledger, const std::vector<RangeOfShard>& ranges,
                 const Picture::Place& place, Progress* progress) {
  const auto note = [progress](std::string unmet) {
    if (progress->unmet.empty()) progress->unmet = std::move(unmet);
  };
  auto at = std::ranges::partition_point(ranges, [&place](const RangeOfShard& one) {
    return !one.range.end.empty() && one.range.end <= place.range.start;
  });
  std::set<size_t> counted;
  for (storage::Key next = place.range.start; next < place.range.end; next = at++->range.end) {
    if (at == ranges.end() || !at->range.Contains(next))
      return note("one of its shards has no leader");
    const Picture::Shard& shard = ledger.shard(at->shard);
    if (counted.insert(at->shard).second) ++progress->shards;
    const std::string unmet = place.range.Contains(shard.keys.span())
                                  ? FindUnmet(ledger, at->shard)
                                  : "it is not yet split from keys with other rules";
    if (!unmet.empty()) note(absl::StrCat("shard ", shard.group.value(), ": ", unmet));
    if (at->range.end.empty()) return;
  }
}

}  // namespace

std::vector<Placement> ListPlacements(const Picture& picture) {
  const Ledger ledger(&picture);
  std::vector<Placement> placements;
  for (size_t shard = 0; shard < picture.shards.size(); ++shard) {
    const Rules& rules = *ledger.wants(shard).rules;
    placements.push_back(
        {.group = picture.shards[shard].group, .rules = rules, .unmet = FindUnmet(ledger, shard)});
  }
  return placements;
}

std::map<storage::GroupId, std::string> ExplainWholeShards(const Picture& picture) {
  const Ledger ledger(&picture);
  std::map<storage::GroupId, std::string> reasons;
  for (size_t shard = 0; shard < picture.shards.size(); ++shard) {
    std::string why = WhyNotHalved(*ledger.wants(shard).rules, picture.shards[shard].load);
    if (why.empty()) why = WhyNotRelieved(ledger, shard);
    if (!why.empty()) reasons[picture.shards[shard].group] = std::move(why);
  }
  return reasons;
}

std::map<std::string, Progress> ListProgress(const Picture& picture) {
  const Ledger ledger(&picture);
  const std::vector<RangeOfShard> ranges = ListRanges(picture);
  std::map<std::string, Progress> progress;
  for (const Picture::Place& place : picture.places) {
    if (place.rules.placement)
      AddProgress(ledger, ranges, place, &progress[place.rules.placement->name]);
  }
  return progress;
}

}  // namespace shardmaster
