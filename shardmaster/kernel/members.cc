#include "shardmaster/kernel/members.h"

#include <algorithm>
#include <cmath>
#include <tuple>

#include "absl/strings/str_cat.h"

namespace shardmaster {

using paxos::MemberRole;
using runtime::NodeId;
using Quota = Ledger::Quota;
using Seat = Ledger::Seat;

namespace {

// Load differences are ignored below a margin: the weight of an idle shard or this fraction of the
// mean, whichever is larger. This keeps small fluctuations from moving replicas back and forth.
constexpr double kMarginMin = 1;
constexpr double kMarginShare = 0.05;

Order Make(const Ledger& ledger, size_t shard, Order::Kind kind, const Seat& seat,
           std::string reason) {
  return {.kind = kind,
          .group = ledger.shard(shard).group,
          .node = ledger.node(seat.node).id,
          .replica = seat.member->replica,
          .role = seat.member->role,
          .reason = std::move(reason)};
}

std::optional<Order> Add(Ledger* ledger, size_t shard, size_t node, MemberRole role,
                         std::string reason) {
  if (!ledger->MayCopy(shard, node)) return std::nullopt;
  ledger->AddReplica(shard, node, role);
  return Order{.kind = Order::Kind::kAddLearner,
               .group = ledger->shard(shard).group,
               .node = ledger->node(node).id,
               .role = role,
               .reason = std::move(reason)};
}

bool IsJoint(const Ledger& ledger, size_t shard) {
  return ledger.shard(shard).configuration.joint();
}

// A read-only replica serves reads until the one that replaces it has the rows.
bool AwaitsSuccessor(const Ledger& ledger, size_t shard, const Seat& seat) {
  return seat.member->role == MemberRole::kReadOnly && !seat.gone &&
         std::ranges::any_of(ledger.seats(shard), [&seat](const Seat& other) {
           return &other != &seat && other.quota == seat.quota && other.copying;
         });
}

// A majority of the remaining voters must be alive, and one of these must have the rows.
bool IsVital(const Ledger& ledger, size_t shard, const Seat& seat) {
  size_t voters = 0;
  size_t alive = 0;
  bool has_rows = false;
  for (const Seat& other : ledger.seats(shard)) {
    if (!other.member->voter || other.node == seat.node) continue;
    ++voters;
    if (!ledger.node(other.node).alive()) continue;
    ++alive;
    has_rows |= other.member->has_rows();
  }
  return seat.member->voter && (alive <= voters / 2 || !has_rows);
}

std::optional<Order> Remove(Ledger* ledger, size_t shard, const Seat& seat, std::string reason) {
  if (AwaitsSuccessor(*ledger, shard, seat) || IsVital(*ledger, shard, seat)) return std::nullopt;
  if (IsJoint(*ledger, shard) && seat.member->voter && !seat.member->paired) return std::nullopt;
  if (ledger->spare(shard) != &seat) {
    ledger->RemoveReplica(seat.node, ledger->Weight(shard, seat.member->role));
  }
  return Make(*ledger, shard, Order::Kind::kRemove, seat, std::move(reason));
}

bool IsFull(const Ledger& ledger, size_t shard) {
  return ledger.seats(shard).size() >= paxos::Configuration::kMembersMax;
}

std::string WhyLeaving(const Ledger& ledger, size_t shard, const Seat& seat) {
  const Ledger::Node& node = ledger.node(seat.node);
  if (node.gone()) return absl::StrCat("node ", node.id.value(), " is gone");
  if (seat.gone) return absl::StrCat("node ", node.id.value(), " lags beyond the witnesses' logs");
  if (node.drained) return absl::StrCat("node ", node.id.value(), " is drained");
  const Ledger::Zone& zone = ledger.zone(node.zone);
  if (!ledger.wants(shard).rules->placement && seat.member->role == MemberRole::kFull)
    return absl::StrCat("it is not to be in zone ", zone.name);
  return absl::StrCat("it needs no ", paxos::MemberRoleName(seat.member->role), " in region ",
                      zone.region);
}

// Promotes or removes a learner. It adds no fault tolerance yet, and must not block other copies.
// `replaced` is the member that will be removed next, or null.
std::optional<Order> EndCopy(Ledger* ledger, size_t shard, const Seat& learner,
                             const Seat* replaced) {
  if (ledger->Leaving(learner)) {
    return Remove(ledger, shard, learner, WhyLeaving(*ledger, shard, learner));
  }
  if (!ledger->node(learner.node).alive()) {
    return Remove(ledger, shard, learner, "its node stopped answering during the copy");
  }
  Order order = Make(*ledger, shard, Order::Kind::kPromote, learner, "it has been copied");
  // A pair of a witness and the last voter with rows could never be parted.
  const bool keeps_rows =
      learner.member->has_rows() ||
      std::ranges::any_of(ledger->seats(shard), [&](const Seat& seat) {
        return &seat != replaced && seat.member->may_lead() && ledger->node(seat.node).alive();
      });
  if (replaced != nullptr && replaced->member->voter && keeps_rows && ledger->picture().roles &&
      ledger->shard(shard).configuration.voters() % 2 == 1) {
    order.replaced = replaced->member->replica;
  }
  return order;
}

// A candidate node for a new member, ranked by the votes in its region and zone, then by load.
struct Spot {
  Ledger::Crowd crowd;
  double weight;
  size_t node;

  friend auto operator<=>(const Spot&, const Spot&) = default;
};

std::optional<Spot> FindSpot(const Ledger& ledger, size_t shard, const Quota& quota) {
  std::optional<Spot> best;
  for (size_t zone = 0; zone < ledger.zones(); ++zone) {
    if (!quota.zones[zone]) continue;
    const std::optional<size_t> node = ledger.LightestIn(zone, ledger.seats(shard));
    if (!node) continue;
    const Spot spot{ledger.CrowdAt(shard, zone), ledger.node(*node).replicas, *node};
    if (!best || spot < *best) best = spot;
  }
  return best;
}

bool Lacks(const Ledger& ledger, size_t shard, const Quota& quota) {
  return ledger.CountIn(shard, quota) < quota.count;
}

bool LacksVotes(const Ledger& ledger, size_t shard) {
  return std::ranges::any_of(ledger.wants(shard).quotas, [&](const Quota& quota) {
    return quota.role != MemberRole::kReadOnly && Lacks(ledger, shard, quota);
  });
}

// Whether the member's quota, if it has one, is filled without it.
bool IsExtra(const Ledger& ledger, size_t shard, const Seat& seat) {
  if (seat.quota == nullptr) return true;
  return ledger.CountIn(shard, *seat.quota) >= seat.quota->count + (ledger.Leaving(seat) ? 0 : 1);
}

// Whether the member can be removed without a loss. A vote in the wrong place is better than none,
// so it stays while any quota of votes is short.
bool MayGo(const Ledger& ledger, size_t shard, const Seat& seat) {
  const Ledger::Wants& wants = ledger.wants(shard);
  if (!seat.member->voter) return ledger.Leaving(seat) || IsExtra(ledger, shard, seat);
  if (!IsExtra(ledger, shard, seat)) return false;
  if (seat.quota != nullptr && ledger.Leaving(seat))
    return ledger.shard(shard).configuration.voters() > wants.votes;
  return !LacksVotes(ledger, shard);
}

// The votes around a member that is in `zone`. They do not matter to a read-only replica.
Ledger::Crowd CrowdAround(const Ledger& ledger, size_t shard, const Seat& seat, size_t zone) {
  return seat.member->role == MemberRole::kReadOnly ? Ledger::Crowd() : ledger.CrowdAt(shard, zone);
}

// Whether the shard's load has put this member on its node. If its leader's replica were removed,
// the next leader might be on a busy node.
bool IsNeededThere(const Ledger& ledger, size_t shard, const Seat& seat) {
  constexpr double kHeavyLead = 0.1;
  const NodeId node = seat.member->node;
  return ledger.IsHome(shard, node) || ledger.demand().IsMainClient(shard, node) ||
         (seat.node == ledger.leader(shard) && ledger.LeadCost(shard) >= kHeavyLead &&
          ledger.demand().InUse(shard) && ledger.wants(shard).votes > 1);
}

// Picks the member to remove: a leaving one first, then an extra one in the most crowded region and
// zone, then the most loaded that is not needed where it is. On a tie the leader stays. Extra
// witnesses go before voters, so that they remain a minority. In a joint configuration it is one of
// the pair. With `among`, the voters of that quota come first.
const Seat& FindSpare(const Ledger& ledger, size_t shard, const Quota* among = nullptr) {
  const auto rank = [&](const Seat& seat) {
    const Ledger::Node& node = ledger.node(seat.node);
    const bool leaving = ledger.Leaving(seat);
    const bool is_among = among != nullptr && seat.quota == among && seat.member->voter;
    return std::tuple(is_among, seat.member->paired, !seat.copying, MayGo(ledger, shard, seat),
                      seat.gone, leaving, IsExtra(ledger, shard, seat), !seat.member->has_rows(),
                      leaving ? Ledger::Crowd() : CrowdAround(ledger, shard, seat, node.zone),
                      !ledger.IsHome(shard, node.id), !ledger.demand().IsMainClient(shard, node.id),
                      !IsNeededThere(ledger, shard, seat), node.replicas,
                      node.id != ledger.shard(shard).leader, node.id);
  };
  const absl::Span<const Seat> seats = ledger.seats(shard);
  return *std::ranges::max_element(seats, {}, rank);
}

// Returns the voter whose vote the learner takes over, or null if it adds a vote.
const Seat* FindReplaced(const Ledger& ledger, size_t shard, const Seat& learner) {
  const Seat* const spare = ledger.spare(shard);
  if (spare == nullptr) return nullptr;
  if (spare->member->voter && (MayGo(ledger, shard, *spare) || spare->quota == learner.quota))
    return spare;
  // The spare belongs to another move. Without a pair, the learner's region would gain a vote.
  const Seat& peer = FindSpare(ledger, shard, learner.quota);
  return peer.quota == learner.quota && IsExtra(ledger, shard, peer) ? &peer : nullptr;
}

std::string WhySpare(const Ledger& ledger, size_t shard, const Seat& spare) {
  if (ledger.Leaving(spare)) return WhyLeaving(ledger, shard, spare);
  const Quota& quota = *spare.quota;
  return absl::StrCat("it has ", ledger.CountIn(shard, quota), " replicas",
                      quota.region.empty() ? "" : " of this kind in region " + quota.region,
                      " and needs ", quota.count, "; node ", ledger.node(spare.node).id.value(),
                      " can spare one best, with weight ",
                      FormatWeight(ledger.node(spare.node).replicas));
}

std::string WhyShort(const Ledger& ledger, size_t shard, const Quota& quota) {
  const Seat* leaving = nullptr;
  for (const Seat& seat : ledger.seats(shard)) {
    if (ledger.Leaving(seat) && (seat.quota == &quota || quota.region.empty())) leaving = &seat;
  }
  if (leaving != nullptr) return WhyLeaving(ledger, shard, *leaving);
  return absl::StrCat("it has ", ledger.CountIn(shard, quota), " of ", quota.count, " replicas",
                      quota.region.empty() ? "" : " of this kind in region " + quota.region);
}

// Returns a member that must leave before the quota can grow, or null. Either the group is full, or
// the member has another role on a node that the quota needs.
const Seat* FindInTheWay(const Ledger& ledger, size_t shard, const Quota& quota, bool has_spot) {
  if (has_spot && !IsFull(ledger, shard)) return nullptr;
  for (const Seat& seat : ledger.seats(shard)) {
    const Ledger::Node& node = ledger.node(seat.node);
    const bool outranked = !seat.member->voter && quota.role != MemberRole::kReadOnly;
    if (has_spot ? ledger.Leaving(seat) || IsExtra(ledger, shard, seat)
                 : node.takes() && quota.zones[node.zone] && seat.quota != &quota &&
                       (outranked || (seat.member->voter && quota.role != MemberRole::kReadOnly &&
                                      IsExtra(ledger, shard, seat)))) {
      return &seat;
    }
  }
  return nullptr;
}

// A witness waits for its voters, or the shard might depend on a single copy of its rows.
bool IsTooEarly(const Ledger& ledger, size_t shard, const Quota& quota) {
  if (quota.role != MemberRole::kWitness) return false;
  size_t voters = 0;
  size_t witnesses = 1;
  for (const Seat& seat : ledger.seats(shard)) {
    voters += seat.member->may_lead() ? 1 : 0;
    witnesses += !seat.member->has_rows() && !ledger.Leaving(seat) ? 1 : 0;
  }
  return witnesses >= voters;
}

// Returns the next step for the first quota that is short and can grow. Marks the shard busy if
// there is such a quota.
std::optional<Order> FillQuota(Ledger* ledger, size_t shard) {
  for (const Quota& quota : ledger->wants(shard).quotas) {
    if (!Lacks(*ledger, shard, quota) || IsTooEarly(*ledger, shard, quota)) continue;
    const std::optional<Spot> spot = FindSpot(*ledger, shard, quota);
    if (const Seat* const seat = FindInTheWay(*ledger, shard, quota, spot.has_value())) {
      std::optional<Order> order =
          Remove(ledger, shard, *seat, WhyShort(*ledger, shard, quota) + ", and needs the room");
      if (!order) continue;
      ledger->SetBusy(shard);
      return order;
    }
    if (!spot || IsFull(*ledger, shard)) continue;
    ledger->SetBusy(shard);
    return Add(ledger, shard, spot->node, quota.role, WhyShort(*ledger, shard, quota));
  }
  return std::nullopt;
}

// Returns a voter whose zone has a majority, although the placement is to survive a zone, or null.
const Seat* FindInVitalZone(const Ledger& ledger, size_t shard) {
  const Ledger::Wants& wants = ledger.wants(shard);
  // Repairs and other moves come first.
  const auto is_steady = [&](const Seat& seat) { return !seat.copying && !ledger.Leaving(seat); };
  if (!wants.rules->placement || wants.rules->placement->survive < NamedPlacement::Survive::kZone ||
      ledger.spare(shard) != nullptr || LacksVotes(ledger, shard) ||
      !std::ranges::all_of(ledger.seats(shard), is_steady)) {
    return nullptr;
  }
  for (const Seat& seat : ledger.seats(shard)) {
    if (seat.member->voter &&
        ledger.CrowdAt(shard, ledger.node(seat.node).zone).second > wants.votes / 2) {
      return &seat;
    }
  }
  return nullptr;
}

// Moves such a voter to an emptier zone. A read-only replica gives up its node for that.
std::optional<Order> LeaveVitalZone(Ledger* ledger, size_t shard) {
  const Seat* const voter = FindInVitalZone(*ledger, shard);
  if (voter == nullptr) return std::nullopt;
  const size_t zone = ledger->node(voter->node).zone;
  const auto is_emptier = [&](size_t node) {
    const size_t other = ledger->node(node).zone;
    return ledger->node(node).takes() && voter->quota->zones[other] &&
           ledger->CrowdAt(shard, other).second + 1 < ledger->CrowdAt(shard, zone).second;
  };
  const std::string why = "zone " + ledger->zone(zone).name + " has a majority of its votes";
  const std::optional<Spot> spot = FindSpot(*ledger, shard, *voter->quota);
  if (spot && is_emptier(spot->node) && !IsFull(*ledger, shard)) {
    if (ledger->IsSettled(shard)) return std::nullopt;  // LevelReplicas() moves it, after repairs.
    ledger->SetBusy(shard);
    return Add(ledger, shard, spot->node, voter->member->role, why);
  }
  for (const Seat& seat : ledger->seats(shard)) {
    if (seat.member->role != MemberRole::kReadOnly || !is_emptier(seat.node) ||
        !ledger->MayCopy(shard, seat.node)) {
      continue;
    }
    ledger->SetBusy(shard);
    ledger->AddReplica(shard, seat.node, voter->member->role);  // SH-PACE: it stands for the copy.
    return Remove(ledger, shard, seat, why + ", and a voter needs the node");
  }
  return std::nullopt;
}

// Removes a dead voter that no node can replace, if that improves fault tolerance: three live
// voters of three survive a failure, three of five do not.
std::optional<Order> RemoveIrreplaceable(Ledger* ledger, size_t shard) {
  size_t staying = 0;
  size_t witnesses = 0;
  const Seat* gone = nullptr;
  for (const Seat& seat : ledger->seats(shard)) {
    if (!seat.member->voter) continue;
    if (seat.gone) gone = &seat;
    if (ledger->Leaving(seat)) continue;
    ++staying;
    witnesses += seat.member->has_rows() ? 0 : 1;
  }
  if (gone == nullptr || staying < 3 || staying % 2 == 0 || witnesses > staying / 2)
    return std::nullopt;
  ledger->SetBusy(shard);
  return Remove(ledger, shard, *gone,
                WhyLeaving(*ledger, shard, *gone) + ", and no node can take its place");
}

// Whether a member may move by choice. Its old replica must then be removable.
bool MayMoveFreely(const Ledger& ledger, size_t shard) {
  return !IsFull(ledger, shard) && std::ranges::none_of(ledger.seats(shard), &Seat::copying) &&
         (!ledger.wants(shard).rules->placement || ledger.IsSettled(shard));
}

// Returns the best node to move a member to, if the move would spread the votes or ease its node.
std::optional<Spot> FindBetterSpot(const Ledger& ledger, size_t shard, const Seat& seat) {
  const Ledger::Node& node = ledger.node(seat.node);
  const Ledger::Crowd dense = CrowdAround(ledger, shard, seat, node.zone);
  const std::string& region = ledger.zone(node.zone).region;
  // Fast path: most replicas are neither in a crowded place nor on an overloaded node.
  const bool crowded =
      dense.second > 1 || (dense.first > 1 && ledger.spans_regions() && seat.quota->region.empty());
  if (!crowded && node.replicas < seat.quota->mean_replicas) return std::nullopt;
  const double weight = ledger.Weight(shard, seat.member->role);
  // SH-JOIN: a large shard is parted for its move, so the gain must be large too.
  const double margin = std::max(
      {kMarginMin, kMarginShare * seat.quota->mean_replicas, ledger.IsLarge(shard) ? weight : 0});
  const double most = node.replicas - weight - margin;
  const bool may_ease = weight > 0 && ledger.shard(shard).load.settled && !ledger.joining(shard);
  std::optional<Spot> best;
  for (size_t zone = 0; zone < ledger.zones(); ++zone) {
    if (!seat.quota->zones[zone]) continue;
    const std::optional<size_t> other = ledger.LightestIn(zone, ledger.seats(shard));
    if (!other) continue;
    Spot spot{CrowdAround(ledger, shard, seat, zone), ledger.node(*other).replicas, *other};
    if (seat.member->voter) {
      spot.crowd.first += ledger.zone(zone).region == region ? 0 : 1;
      spot.crowd.second += zone == node.zone ? 0 : 1;
    }
    const bool eases = may_ease && spot.weight <= most;
    if (spot.crowd > dense || (spot.crowd == dense && !eases)) continue;
    if (!best || spot < *best) best = spot;
  }
  return best;
}

std::string WhyBetter(const Ledger& ledger, size_t shard, const Seat& from, const Spot& to) {
  const Ledger::Node& node = ledger.node(from.node);
  const Ledger::Node& other = ledger.node(to.node);
  const Ledger::Crowd here = CrowdAround(ledger, shard, from, node.zone);
  const Ledger::Crowd there = ledger.CrowdAt(shard, other.zone);
  if (to.crowd.first < here.first) {
    return absl::StrCat("region ", ledger.zone(node.zone).region, " has ", here.first,
                        " of its replicas, and region ", ledger.zone(other.zone).region, " ",
                        there.first);
  }
  if (to.crowd < here) {
    return absl::StrCat("zone ", ledger.zone(node.zone).name, " has ", here.second,
                        " of its replicas, and zone ", ledger.zone(other.zone).name, " ",
                        there.second);
  }
  return absl::StrCat("node ", node.id.value(), " carries weight ", FormatWeight(node.replicas),
                      ", node ", other.id.value(), " ", FormatWeight(other.replicas));
}

// Removes a voter whose node lacks the replica (paxos::Group::absent()). It does not vote, so
// removing it costs no fault tolerance and lets the node receive a new replica.
std::optional<Order> RemoveAbsent(Ledger* ledger, size_t shard) {
  const std::vector<NodeId>& absent = ledger->shard(shard).absent;
  for (const Seat& seat : ledger->seats(shard)) {
    const NodeId node = ledger->node(seat.node).id;
    if (!seat.member->voter || std::find(absent.begin(), absent.end(), node) == absent.end()) {
      continue;
    }
    std::optional<Order> order =
        Remove(ledger, shard, seat, absl::StrCat("node ", node.value(), " does not have it"));
    if (order) ledger->SetBusy(shard);
    return order;
  }
  return std::nullopt;
}

bool IsWanted(const Seat& seat, const Roles& target) {
  const auto found = target.find(seat.member->node);
  return found != target.end() && found->second == seat.member->role;
}

// Returns the member with the highest `rank` among those that `target` lacks, or null.
template <typename Rank>
const Seat* FindUnwanted(absl::Span<const Seat> seats, const Roles& target, Rank rank) {
  const Seat* best = nullptr;
  for (const Seat& seat : seats) {
    if (!IsWanted(seat, target) && (best == nullptr || rank(seat) > rank(*best))) best = &seat;
  }
  return best;
}

}  // namespace

// A spare is the replica that a shard will remove next, and its node's load leaves it out. The
// first pass finds the spares that cannot be removed yet, so that all moves see the same loads.
// Otherwise the master could add a replica to a node and remove it again, for ever.
void FindSpares(Ledger* ledger) {
  for (const bool only_stuck : {true, false}) {
    for (size_t shard = 0; shard < ledger->picture().shards.size(); ++shard) {
      if (ledger->spare(shard) != nullptr || ledger->IsSettled(shard)) continue;
      const Seat& spare = FindSpare(*ledger, shard);
      const bool may_go = spare.member->paired || MayGo(*ledger, shard, spare);
      if (only_stuck && may_go && !IsVital(*ledger, shard, spare)) continue;
      if (may_go || ledger->seats(shard).size() > ledger->wants(shard).members)
        ledger->SetSpare(shard, &spare);
    }
  }
}

namespace {

// A busy leader may need minutes for a copy. One that only moves a sound voter must not put off the
// split that would relieve it.
bool MayWaitForRelief(const Ledger& ledger, size_t shard, const Seat& learner) {
  const auto is_sound = [&](const Seat& seat) {
    return !ledger.Leaving(seat) && ledger.node(seat.node).alive();
  };
  return ledger.node(ledger.leader(shard)).strain == NodeLoad::Strain::kBusy &&
         ledger.spare(shard) != nullptr && !ledger.IsHome(shard, learner.member->node) &&
         std::ranges::all_of(ledger.seats(shard), is_sound);
}

std::optional<Order> Repair(Ledger* ledger, size_t shard, bool relief_first) {
  if (std::optional<Order> order = RemoveAbsent(ledger, shard)) return order;
  if (std::optional<Order> order = LeaveVitalZone(ledger, shard); ledger->busy(shard)) return order;
  if (ledger->IsSettled(shard)) return std::nullopt;
  const Seat* const spare = ledger->spare(shard);
  if (!IsJoint(*ledger, shard)) {
    const bool may_go = spare != nullptr && MayGo(*ledger, shard, *spare);
    for (const Seat& seat : ledger->seats(shard)) {
      if (!seat.member->learner()) continue;
      if (relief_first && MayWaitForRelief(*ledger, shard, seat)) return std::nullopt;
      ledger->SetBusy(shard);
      return EndCopy(ledger, shard, seat, FindReplaced(*ledger, shard, seat));
    }
    if (std::optional<Order> order = FillQuota(ledger, shard); ledger->busy(shard)) return order;
    if (!may_go) return RemoveIrreplaceable(ledger, shard);
  }
  ledger->SetBusy(shard);
  return Remove(ledger, shard, *spare, WhySpare(*ledger, shard, *spare));
}

}  // namespace

std::optional<Order> RepairMembers(Ledger* ledger, size_t shard) {
  return Repair(ledger, shard, /*relief_first=*/true);
}

std::optional<Order> EndLaterCopies(Ledger* ledger, size_t shard) {
  const auto waits = [&](const Seat& seat) {
    return seat.member->learner() && MayWaitForRelief(*ledger, shard, seat);
  };
  if (std::ranges::none_of(ledger->seats(shard), waits)) return std::nullopt;
  return Repair(ledger, shard, /*relief_first=*/false);
}

Roles RolesOf(const paxos::Configuration& configuration) {
  Roles roles;
  for (const paxos::Member& member : configuration.members()) roles[member.node] = member.role;
  return roles;
}

std::optional<Order> StepTowards(Ledger* ledger, size_t shard, const Roles& target,
                                 const std::string& reason) {
  ledger->SetBusy(shard);
  const absl::Span<const Seat> seats = ledger->seats(shard);
  if (IsJoint(*ledger, shard)) {
    const Seat* const old =
        FindUnwanted(seats, target, [](const Seat& seat) { return seat.member->paired; });
    return Remove(ledger, shard,
                  old != nullptr && old->member->paired ? *old : FindSpare(*ledger, shard), reason);
  }
  for (const Seat& seat : seats) {
    if (!seat.member->learner()) continue;
    if (!IsWanted(seat, target)) return Remove(ledger, shard, seat, reason);
    // The learner replaces the voter that is most like it, so that the votes stay spread.
    const size_t zone = ledger->node(seat.node).zone;
    const auto likeness = [&](const Seat& other) {
      const size_t other_zone = ledger->node(other.node).zone;
      return std::tuple(other.member->voter, other.member->role == seat.member->role,
                        ledger->zone(other_zone).region == ledger->zone(zone).region,
                        other_zone == zone);
    };
    return EndCopy(ledger, shard, seat, FindUnwanted(seats, target, likeness));
  }
  for (const auto& [id, role] : target) {
    if (ledger->shard(shard).configuration.FindNode(id) != nullptr) continue;
    const Ledger::Node* const node = ledger->FindNode(id);
    if (node == nullptr || !node->takes()) return std::nullopt;
    if (IsFull(*ledger, shard)) break;
    return Add(ledger, shard, ledger->IndexOf(id), role, reason);
  }
  // A read-only replica goes first. It may be in the way of a voter's successor.
  const Seat* const old =
      FindUnwanted(seats, target, [](const Seat& seat) { return !seat.member->voter; });
  return old == nullptr ? std::nullopt : Remove(ledger, shard, *old, reason);
}

std::optional<Order> CopyTo(Ledger* ledger, size_t shard, size_t node, std::string reason) {
  if (!MayMoveFreely(*ledger, shard) || !ledger->MayCopy(shard, node)) return std::nullopt;
  ledger->SetBusy(shard);
  return Add(ledger, shard, node, MemberRole::kFull, std::move(reason));
}

bool HasBetterSpot(const Ledger& ledger, size_t shard) {
  return std::ranges::any_of(ledger.seats(shard), [&](const Seat& seat) {
    return seat.quota != nullptr && !IsNeededThere(ledger, shard, seat) &&
           FindBetterSpot(ledger, shard, seat);
  });
}

std::optional<Order> LevelReplicas(Ledger* ledger, size_t shard) {
  // Skip balancing while there are too few nodes for full replication; more will probably join.
  const Ledger::Wants& wants = ledger->wants(shard);
  if (wants.votes + 1 < wants.rules->replicas || !MayMoveFreely(*ledger, shard) ||
      !ledger->MayCopy(shard))
    return std::nullopt;
  std::optional<Spot> best;
  const Seat* from = nullptr;
  for (const Seat& seat : ledger->seats(shard)) {
    if (seat.quota == nullptr || IsNeededThere(*ledger, shard, seat)) continue;
    const std::optional<Spot> spot = FindBetterSpot(*ledger, shard, seat);
    if (!spot || (best && !(*spot < *best))) continue;
    best = spot;
    from = &seat;
  }
  if (!best || !ledger->MayCopy(shard, best->node)) return std::nullopt;
  std::string reason = WhyBetter(*ledger, shard, *from, *best);
  ledger->SetBusy(shard);
  ledger->SetSpare(shard, from);
  return Add(ledger, shard, best->node, from->member->role, std::move(reason));
}

}  // namespace shardmaster
