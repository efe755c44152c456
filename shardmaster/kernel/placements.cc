#include "shardmaster/kernel/placements.h"

#include "absl/strings/str_cat.h"
#include "shardmaster/kernel/ledger.h"
#include "shardmaster/kernel/sizes.h"

namespace shardmaster {
namespace {

std::string FindUnmet(const Ledger& ledger, size_t shard) {
  const Ledger::Wants& wants = ledger.wants(shard);
  size_t staying = 0;
  size_t silent = 0;
  for (const Ledger::Seat& seat : ledger.seats(shard)) {
    if (!seat.member->voter || ledger.Leaving(shard, seat)) continue;
    ++staying;
    silent += ledger.node(seat.node).alive() ? 0 : 1;
  }
  const std::string wanted = absl::StrCat(wants.rules->replicas, " replicas are wanted");
  if (wants.replicas + 1 < wants.rules->replicas) {
    return absl::StrCat(wanted, ", and there are nodes for ", wants.replicas);
  }
  if (staying < wants.replicas) {
    return absl::StrCat(wanted, ", and ", staying, " are where they may stay");
  }
  if (silent > 0) return absl::StrCat(silent, " of its replicas are on nodes that do not answer");
  const Ledger::Node* const leader = ledger.FindNode(ledger.shard(shard).leader);
  if (wants.leader_zone && leader != nullptr && leader->zone != *wants.leader_zone) {
    return absl::StrCat("its leader is in zone ", ledger.zone_name(leader->zone),
                        ", and wanted in zone ", wants.rules->leader_zone);
  }
  return "";
}

}  // namespace

std::vector<Placement> ListPlacements(const Picture& picture) {
  const Ledger ledger(&picture);
  std::vector<Placement> placements;
  for (size_t shard = 0; shard < picture.shards.size(); ++shard) {
    const Rules& rules = *ledger.wants(shard).rules;
    placements.push_back({.group = picture.shards[shard].group,
                          .rules = rules,
                          .unmet = FindUnmet(ledger, shard),
                          .whole = WhyNotSplit(picture, rules, picture.shards[shard].load)});
  }
  return placements;
}

}  // namespace shardmaster
