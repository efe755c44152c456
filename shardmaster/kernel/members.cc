#include "shardmaster/kernel/members.h"

#include <algorithm>
#include <cmath>
#include <tuple>

#include "absl/strings/str_cat.h"

namespace shardmaster {

using runtime::NodeId;
using Seat = Ledger::Seat;

namespace {

// Load differences are ignored below a margin: the weight of an idle shard or this fraction of the
// mean, whichever is larger. This keeps small fluctuations from moving replicas back and forth.
constexpr double kMarginMin = 1;
constexpr double kMarginShare = 0.05;

// A copy is costly. So a replica follows its clients only if one node has had this share of the
// transactions, at this rate a minute, for this many seconds.
constexpr double kCopyShare = 0.75;
constexpr double kCopyMinuteMin = 300;
constexpr double kCopySeconds = 30;
// It brings that node to at most this multiple of the mean weight.
constexpr double kCopyWeightMax = 2;

Order Make(const Ledger& ledger, size_t shard, Order::Kind kind, const Seat& seat,
           std::string reason) {
  return {.kind = kind,
          .group = ledger.shard(shard).group,
          .node = ledger.node(seat.node).id,
          .replica = seat.member->replica,
          .reason = std::move(reason)};
}

Order Add(Ledger* ledger, size_t shard, size_t node, std::string reason) {
  ledger->AddReplica(node, ReplicaWeight(ledger->shard(shard).load));
  return {.kind = Order::Kind::kAddLearner,
          .group = ledger->shard(shard).group,
          .node = ledger->node(node).id,
          .reason = std::move(reason)};
}

std::optional<Order> Remove(Ledger* ledger, size_t shard, const Seat& seat, std::string reason) {
  // A majority of the remaining voters must be alive.
  size_t voters = 0;
  size_t alive = 0;
  for (const Seat& other : ledger->seats(shard)) {
    if (!other.member->voter || other.node == seat.node) continue;
    ++voters;
    alive += ledger->node(other.node).alive() ? 1 : 0;
  }
  if (seat.member->voter && alive <= voters / 2) return std::nullopt;
  if (ledger->spare(shard) != &seat) {
    ledger->RemoveReplica(seat.node, ReplicaWeight(ledger->shard(shard).load));
  }
  return Make(*ledger, shard, Order::Kind::kRemove, seat, std::move(reason));
}

std::string WhyLeaving(const Ledger& ledger, const Seat& seat) {
  const Ledger::Node& node = ledger.node(seat.node);
  if (node.gone()) return absl::StrCat("node ", node.id.value(), " is gone");
  if (node.drained) return absl::StrCat("node ", node.id.value(), " is drained");
  return absl::StrCat("it is not to be in zone ", ledger.zone_name(node.zone));
}

// Promotes or removes a learner. It adds no fault tolerance yet, and must not block other copies.
std::optional<Order> EndCopy(Ledger* ledger, size_t shard, const Seat& learner) {
  if (ledger->Leaving(shard, learner)) {
    return Remove(ledger, shard, learner, WhyLeaving(*ledger, learner));
  }
  if (!ledger->node(learner.node).alive()) {
    return Remove(ledger, shard, learner, "its node stopped answering during the copy");
  }
  return Make(*ledger, shard, Order::Kind::kPromote, learner, "it has been copied");
}

// A candidate node for a new replica, ranked by the shard's replicas in its zone, then by load.
struct Spot {
  size_t in_zone;
  double weight;
  size_t node;

  friend auto operator<=>(const Spot&, const Spot&) = default;
};

std::optional<Spot> FindSpot(const Ledger& ledger, size_t shard) {
  std::optional<Spot> best;
  for (size_t zone = 0; zone < ledger.zones(); ++zone) {
    if (!ledger.wants(shard).zones[zone]) continue;
    const std::optional<size_t> node = ledger.LightestIn(zone, ledger.seats(shard));
    if (!node) continue;
    const Spot spot{ledger.CountInZone(shard, zone), ledger.node(*node).replicas, *node};
    if (!best || spot < *best) best = spot;
  }
  return best;
}

// Picks the voter to remove: a leaving one first, then one in the most crowded zone, then the most
// loaded that is not at the shard's main client. On a tie the leader stays.
const Seat& FindSpare(const Ledger& ledger, size_t shard) {
  const Seat* spare = nullptr;
  std::tuple<bool, bool, size_t, bool, double, bool, NodeId> most;
  for (const Seat& seat : ledger.seats(shard)) {
    if (!seat.member->voter) continue;
    const Ledger::Node& node = ledger.node(seat.node);
    const bool leaving = ledger.Leaving(shard, seat);
    const std::tuple rank(node.gone(), leaving, leaving ? 0 : ledger.CountInZone(shard, node.zone),
                          !ledger.demand().IsMainClient(shard, node.id), node.replicas,
                          node.id != ledger.shard(shard).leader, node.id);
    if (spare == nullptr || rank > most) {
      spare = &seat;
      most = rank;
    }
  }
  return *spare;
}

std::string WhySpare(const Ledger& ledger, size_t shard, const Seat& spare) {
  if (ledger.Leaving(shard, spare)) return WhyLeaving(ledger, spare);
  return absl::StrCat("it has ", ledger.shard(shard).configuration.voters(), " replicas and needs ",
                      ledger.wants(shard).replicas, "; node ", ledger.node(spare.node).id.value(),
                      " can spare one best, with weight ",
                      FormatWeight(ledger.node(spare.node).replicas));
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

}  // namespace

void FindSpares(Ledger* ledger) {
  for (size_t shard = 0; shard < ledger->picture().shards.size(); ++shard) {
    if (ledger->seats(shard).size() <= ledger->wants(shard).replicas) continue;
    ledger->SetSpare(shard, &FindSpare(*ledger, shard));
  }
}

std::optional<Order> RepairMembers(Ledger* ledger, size_t shard) {
  const absl::Span<const Seat> seats = ledger->seats(shard);
  if (std::optional<Order> order = RemoveAbsent(ledger, shard)) return order;
  const size_t wanted = ledger->wants(shard).replicas;
  size_t staying = 0;
  const Seat* gone = nullptr;
  const Seat* leaving = nullptr;
  for (const Seat& seat : seats) {
    if (!seat.member->voter) {
      ledger->SetBusy(shard);
      return EndCopy(ledger, shard, seat);
    }
    if (!ledger->Leaving(shard, seat)) {
      ++staying;
      continue;
    }
    leaving = &seat;
    if (ledger->node(seat.node).gone()) gone = &seat;
  }
  if (seats.size() > wanted && staying >= wanted) {
    const Seat& spare = *ledger->spare(shard);
    ledger->SetBusy(shard);
    return Remove(ledger, shard, spare, WhySpare(*ledger, shard, spare));
  }
  if (staying >= wanted) return std::nullopt;
  const std::optional<Spot> spot = FindSpot(*ledger, shard);
  if (spot) {
    ledger->SetBusy(shard);
    if (ledger->copies() >= ledger->picture().copies_max) return std::nullopt;
    return Add(ledger, shard, spot->node,
               leaving != nullptr ? WhyLeaving(*ledger, *leaving)
                                  : absl::StrCat("it has ", staying, " of ", wanted, " replicas"));
  }
  // No node can replace the dead member. Removing it improves fault tolerance: three live voters of
  // three survive a failure, three of five do not.
  if (gone == nullptr || staying < 3 || staying % 2 == 0) return std::nullopt;
  ledger->SetBusy(shard);
  return Remove(ledger, shard, *gone,
                WhyLeaving(*ledger, *gone) + ", and no node can take its place");
}

std::optional<Order> StepTowards(Ledger* ledger, size_t shard, const std::vector<NodeId>& nodes,
                                 const std::string& reason) {
  const auto wanted = [&](const Seat& seat) {
    return std::find(nodes.begin(), nodes.end(), ledger->node(seat.node).id) != nodes.end();
  };
  ledger->SetBusy(shard);
  const absl::Span<const Seat> seats = ledger->seats(shard);
  for (const Seat& seat : seats) {
    if (seat.member->voter) continue;
    if (!wanted(seat)) return Remove(ledger, shard, seat, reason);
    return EndCopy(ledger, shard, seat);
  }
  for (const NodeId id : nodes) {
    const Ledger::Node* const node = ledger->FindNode(id);
    const bool there = std::any_of(seats.begin(), seats.end(), [&](const Seat& seat) {
      return ledger->node(seat.node).id == id;
    });
    if (there) continue;
    if (node == nullptr || !node->takes()) return std::nullopt;
    if (ledger->copies() >= ledger->picture().copies_max) return std::nullopt;
    return Add(ledger, shard, ledger->IndexOf(id), reason);
  }
  for (const Seat& seat : seats) {
    if (!wanted(seat)) return Remove(ledger, shard, seat, reason);
  }
  return std::nullopt;
}

std::optional<Order> CopyToClients(Ledger* ledger, size_t shard) {
  const Demand& demand = ledger->demand();
  const Picture::Shard& used = ledger->shard(shard);
  const Ledger::Wants& wants = ledger->wants(shard);
  const Demand::Use total = demand.Total(shard);
  if (!demand.complete() || used.held || !used.load.settled || total.minute < kCopyMinuteMin ||
      ledger->copies() >= ledger->picture().copies_max) {
    return std::nullopt;
  }
  for (size_t index = 0; index < ledger->nodes(); ++index) {
    const Ledger::Node& node = ledger->node(index);
    const Demand::Use use = demand.From(shard, node.id);
    if (use.minute < kCopyShare * total.minute || use.recent <= kCopyShare * total.recent ||
        use.seconds < kCopySeconds || used.configuration.FindNode(node.id) != nullptr) {
      continue;
    }
    if (!node.takes() || !node.can_lead || !node.has_room() || !wants.zones[node.zone] ||
        wants.leader_zone.value_or(node.zone) != node.zone ||
        node.replicas + ReplicaWeight(used.load) > kCopyWeightMax * ledger->mean_replicas()) {
      continue;
    }
    ledger->SetBusy(shard);
    return Add(
        ledger, shard, index,
        absl::StrCat("the clients of node ", node.id.value(), " run ",
                     std::lround(100 * use.minute / total.minute), " % of its transactions"));
  }
  return std::nullopt;
}

std::optional<Order> LevelReplicas(Ledger* ledger, size_t shard) {
  // Skip balancing while there are too few nodes for full replication; more will probably join.
  const Ledger::Wants& wants = ledger->wants(shard);
  if (wants.replicas + 1 < wants.rules->replicas ||
      ledger->copies() >= ledger->picture().copies_max)
    return std::nullopt;
  const ShardLoad& load = ledger->shard(shard).load;
  const double weight = ReplicaWeight(load);
  const double margin = std::max(kMarginMin, kMarginShare * ledger->mean_replicas());
  const auto eases = [&](const Ledger::Node& node, double target) {
    return load.settled && target + weight + margin <= node.replicas;
  };
  std::optional<Spot> best;
  const Seat* from = nullptr;
  for (const Seat& seat : ledger->seats(shard)) {
    const Ledger::Node& node = ledger->node(seat.node);
    const size_t dense = ledger->CountInZone(shard, node.zone);
    // Fast path: most replicas are neither in a crowded zone nor on an overloaded node.
    if (dense < 2 && node.replicas < ledger->mean_replicas()) continue;
    if (ledger->demand().IsMainClient(shard, node.id)) continue;
    for (size_t zone = 0; zone < ledger->zones(); ++zone) {
      if (!wants.zones[zone]) continue;
      const std::optional<size_t> other = ledger->LightestIn(zone, ledger->seats(shard));
      if (!other) continue;
      const size_t there = ledger->CountInZone(shard, zone) + (zone == node.zone ? 0 : 1);
      const double target = ledger->node(*other).replicas;
      const bool spreads = there < dense;
      if (!spreads && (there > dense || !eases(node, target))) continue;
      const Spot spot{there, target, *other};
      if (best && !(spot < *best)) continue;
      best = spot;
      from = &seat;
    }
  }
  if (!best) return std::nullopt;
  const Ledger::Node& node = ledger->node(from->node);
  const Ledger::Node& other = ledger->node(best->node);
  std::string reason =
      best->in_zone < ledger->CountInZone(shard, node.zone)
          ? absl::StrCat("zone ", ledger->zone_name(node.zone), " has ",
                         ledger->CountInZone(shard, node.zone), " of its replicas, and zone ",
                         ledger->zone_name(other.zone), " ", ledger->CountInZone(shard, other.zone))
          : absl::StrCat("node ", node.id.value(), " carries weight ", FormatWeight(node.replicas),
                         ", node ", other.id.value(), " ", FormatWeight(other.replicas));
  ledger->SetBusy(shard);
  ledger->SetSpare(shard, from);
  return Add(ledger, shard, best->node, std::move(reason));
}

}  // namespace shardmaster
