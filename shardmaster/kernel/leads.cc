#include "shardmaster/kernel/leads.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "shardmaster/kernel/members.h"

namespace shardmaster {

using Seat = Ledger::Seat;

namespace {

// A leader follows clients that use its shard this many times as much as those of its own node.
constexpr double kFollowRatio = 2;
// The last ten seconds alone must show a larger ratio, because clients may take turns.
constexpr double kQuickRatio = 3;
// It joins its team only at a node within this ratio of the best one. The gap between the two
// ratios keeps it from going back and forth between its team and its clients.
constexpr double kSuitsRatio = 1.5;
// A shorter burst moves no leader. This also gives all nodes time to report a new load.
constexpr double kLastingSeconds = 2;
// Margins for balancing idle leaders, like those for replicas (members.cc).
constexpr double kLeadMarginMin = 0.5;
constexpr double kLeadMarginShare = 0.05;

// A copy is costly. So a replica follows its clients only if one node has had this share of the
// transactions, at this rate a minute, for this many seconds.
constexpr double kCopyShare = 0.75;
constexpr double kCopyMinuteMin = 300;
constexpr double kCopySeconds = 30;
// It brings that node to at most this multiple of the mean weight.
constexpr double kCopyWeightMax = 2;

bool HasWitnessIn(const Ledger& ledger, size_t shard, size_t zone) {
  return std::ranges::any_of(ledger.seats(shard), [&](const Seat& seat) {
    return !seat.member->has_rows() && ledger.node(seat.node).zone == zone;
  });
}

bool CanTakeOver(const Ledger& ledger, size_t shard, const Seat& seat) {
  const Ledger::Node& node = ledger.node(seat.node);
  return seat.member->may_lead() && node.takes() && node.can_lead &&
         seat.node != ledger.leader(shard);
}

// Whether the shard's use may move its leader in this round.
bool FollowsUse(const Ledger& ledger, size_t shard) {
  return ledger.demand().complete() && !ledger.busy(shard) && !ledger.shard(shard).held &&
         ledger.MayHandOver(shard);
}

bool Attracts(const Ledger& ledger, size_t shard, const Seat& seat) {
  const Ledger::Node& node = ledger.node(seat.node);
  return MayLead(ledger, shard, seat) && node.has_room() && node.cpu < kCpuBusy;
}

Demand::Use UseNear(const Ledger& ledger, size_t shard, size_t node) {
  const Ledger::Node& at = ledger.node(node);
  const Ledger::Zone& zone = ledger.zone(at.zone);
  return ledger.demand().Near(shard, at.id, zone.region, zone.name);
}

// Returns the member with the highest `rank` among those that `qualifies` accepts, or null.
template <typename Qualifies, typename Rank>
const Seat* FindBest(const Ledger& ledger, size_t shard, Qualifies qualifies, Rank rank) {
  const Seat* best = nullptr;
  for (const Seat& seat : ledger.seats(shard)) {
    if (qualifies(seat) && (best == nullptr || rank(seat) > rank(*best))) best = &seat;
  }
  return best;
}

// Whether no other possible leader would be much better for the shard's clients than `node`.
bool Suits(const Ledger& ledger, size_t shard, size_t node) {
  const Demand::Use here = UseNear(ledger, shard, node);
  return std::ranges::all_of(ledger.seats(shard), [&](const Seat& seat) {
    if (seat.node != ledger.leader(shard) && !MayLead(ledger, shard, seat)) return true;
    const Demand::Use there = UseNear(ledger, shard, seat.node);
    return there.recent <= kSuitsRatio * here.recent && there.minute <= kSuitsRatio * here.minute;
  });
}

void GatherTeam(Ledger* ledger, const std::vector<size_t>& team, std::vector<Order>* orders) {
  std::map<size_t, size_t> led;  // The number of the team's shards, by leader.
  for (const size_t shard : team) {
    // A team that has made a node busy stays apart, or it would make the next node busy.
    if (!ledger->node(ledger->leader(shard)).has_room()) return;
    ++led[ledger->leader(shard)];
  }
  for (const size_t shard : team) {
    const Demand::Use total = ledger->demand().Total(shard);
    if (!FollowsUse(*ledger, shard) || total.recent == 0 || total.seconds < kLastingSeconds) {
      continue;
    }
    const size_t from = ledger->leader(shard);
    const auto qualifies = [&](const Seat& seat) {
      return led[seat.node] >= led[from] && Attracts(*ledger, shard, seat) &&
             Suits(*ledger, shard, seat.node);
    };
    const Seat* const best =
        FindBest(*ledger, shard, qualifies, [&led](const Seat& seat) { return led[seat.node]; });
    if (best == nullptr || !ledger->MayHandOver(shard, best->node)) continue;
    orders->push_back(HandOver(
        ledger, shard, *best,
        absl::StrCat("it is one of ", team.size(), " shards that commit together, and node ",
                     ledger->node(best->node).id.value(), " leads ", led[best->node], " of them")));
    --led[from];
    ++led[best->node];
  }
}

}  // namespace

bool MayLead(const Ledger& ledger, size_t shard, const Seat& seat) {
  return CanTakeOver(ledger, shard, seat) &&
         ledger.LeaderRank(shard, seat.node) <= ledger.LeaderRank(shard, ledger.leader(shard));
}

bool MayLeadAt(const Ledger& ledger, size_t shard, size_t node) {
  const absl::Span<const Seat> seats = ledger.seats(shard);
  const auto* const seat = std::ranges::find(seats, node, &Seat::node);
  if (seat != seats.end() && !seat->member->learner()) return MayLead(ledger, shard, *seat);
  const Ledger::Node& at = ledger.node(node);
  return at.takes() && at.can_lead && !HasWitnessIn(ledger, shard, at.zone) &&
         ledger.wants(shard).Find(paxos::MemberRole::kFull, at.zone) != nullptr &&
         ledger.LeaderRank(shard, node) <= ledger.LeaderRank(shard, ledger.leader(shard));
}

Order HandOver(Ledger* ledger, size_t shard, const Seat& to, std::string reason) {
  ledger->SetBusy(shard);
  ledger->MoveLead(shard, to.node);
  return {.kind = Order::Kind::kLead,
          .group = ledger->shard(shard).group,
          .node = to.member->node,
          .replica = to.member->replica,
          .reason = std::move(reason)};
}

bool SuitsAsWell(const Ledger& ledger, size_t shard, size_t node) {
  return UseNear(ledger, shard, ledger.leader(shard)).minute <=
         kSuitsRatio * UseNear(ledger, shard, node).minute;
}

std::optional<Order> PlaceLead(Ledger* ledger, size_t shard) {
  const Ledger::Node& from = ledger->node(ledger->leader(shard));
  const size_t rank = ledger->LeaderRank(shard, ledger->leader(shard));
  if (!from.drained && rank == 0) return std::nullopt;
  const auto qualifies = [&](const Seat& seat) {
    return CanTakeOver(*ledger, shard, seat) &&
           (from.drained || ledger->LeaderRank(shard, seat.node) < rank);
  };
  const Seat* const best = FindBest(*ledger, shard, qualifies, [&](const Seat& seat) {
    const Ledger::Node& node = ledger->node(seat.node);
    return std::tuple(-static_cast<double>(ledger->LeaderRank(shard, seat.node)), node.has_room(),
                      UseNear(*ledger, shard, seat.node).recent, -node.leads);
  });
  if (best == nullptr || !ledger->MayHandOver(shard, best->node)) return std::nullopt;
  const Ledger::Zone& zone = ledger->zone(ledger->node(best->node).zone);
  const std::string place =
      ledger->wants(shard).rules->placement ? "region " + zone.region : "zone " + zone.name;
  return HandOver(ledger, shard, *best,
                  from.drained ? absl::StrCat("node ", from.id.value(), " is drained")
                               : "its leader is wanted in " + place);
}

std::optional<Order> FollowClients(Ledger* ledger, size_t shard) {
  if (ledger->demand().Total(shard).recent == 0 || !FollowsUse(*ledger, shard)) return std::nullopt;
  const Demand::Use here = UseNear(*ledger, shard, ledger->leader(shard));
  const auto qualifies = [&](const Seat& seat) {
    const Demand::Use there = UseNear(*ledger, shard, seat.node);
    const double evidence = std::max(there.recent - kQuickRatio * here.recent,
                                     there.minute - kFollowRatio * here.minute);
    return there.recent > kFollowRatio * here.recent && evidence >= kEvidenceMin &&
           there.seconds >= kLastingSeconds && Attracts(*ledger, shard, seat);
  };
  const Seat* const best = FindBest(*ledger, shard, qualifies, [&](const Seat& seat) {
    return UseNear(*ledger, shard, seat.node).recent;
  });
  if (best == nullptr || !ledger->MayHandOver(shard, best->node)) return std::nullopt;
  const auto from = [&](runtime::NodeId node) {
    return absl::StrCat(std::lround(ledger->demand().From(shard, node).recent), " at node ",
                        node.value());
  };
  return HandOver(ledger, shard, *best,
                  absl::StrCat("its clients are nearer there: of ",
                               std::lround(ledger->demand().Total(shard).recent),
                               " recent transactions, they ran ", from(best->member->node), " and ",
                               from(ledger->shard(shard).leader)));
}

std::optional<Order> CopyToClients(Ledger* ledger, size_t shard) {
  const Demand& demand = ledger->demand();
  const Picture::Shard& used = ledger->shard(shard);
  const Demand::Use total = demand.Total(shard);
  if (!demand.complete() || used.held || !used.load.settled || total.minute < kCopyMinuteMin)
    return std::nullopt;
  for (size_t index = 0; index < ledger->nodes(); ++index) {
    const Ledger::Node& node = ledger->node(index);
    const Demand::Use use = demand.From(shard, node.id);
    if (use.minute < kCopyShare * total.minute || use.recent <= kCopyShare * total.recent ||
        use.seconds < kCopySeconds || used.configuration.FindNode(node.id) != nullptr ||
        !node.has_room() || !MayLeadAt(*ledger, shard, index) ||
        ledger->LeaderRank(shard, index) > 0) {
      continue;
    }
    const Ledger::Quota& quota = *ledger->wants(shard).Find(paxos::MemberRole::kFull, node.zone);
    if (node.replicas + ReplicaWeight(used.load) > kCopyWeightMax * quota.mean_replicas) continue;
    return CopyTo(
        ledger, shard, index,
        absl::StrCat("the clients of node ", node.id.value(), " run ",
                     std::lround(100 * use.minute / total.minute), " % of its transactions"));
  }
  return std::nullopt;
}

std::vector<Order> GatherTeams(Ledger* ledger) {
  std::vector<Order> orders;
  for (const std::vector<size_t>& team : ledger->demand().FindTeams()) {
    GatherTeam(ledger, team, &orders);
  }
  return orders;
}

std::optional<Order> LevelLead(Ledger* ledger, size_t shard) {
  if (!ledger->MayHandOver(shard) || !ledger->shard(shard).load.settled ||
      ledger->demand().InUse(shard)) {
    return std::nullopt;
  }
  const Ledger::Node& from = ledger->node(ledger->leader(shard));
  const double margin = std::max(kLeadMarginMin, kLeadMarginShare * ledger->mean_leads());
  const auto qualifies = [&](const Seat& seat) {
    const Ledger::Node& node = ledger->node(seat.node);
    return MayLead(*ledger, shard, seat) && node.has_room() &&
           node.leads + 1 + margin <= from.leads;
  };
  const Seat* const best = FindBest(*ledger, shard, qualifies, [ledger](const Seat& seat) {
    return -ledger->node(seat.node).leads;
  });
  if (best == nullptr || !ledger->MayHandOver(shard, best->node)) return std::nullopt;
  const Ledger::Node& to = ledger->node(best->node);
  return HandOver(ledger, shard, *best,
                  absl::StrCat("it is idle; node ", from.id.value(), " leads ", from.leads,
                               " shards, and node ", to.id.value(), " only ", to.leads));
}

}  // namespace shardmaster
