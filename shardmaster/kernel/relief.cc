#include "shardmaster/kernel/relief.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "shardmaster/kernel/leads.h"
#include "shardmaster/kernel/sizes.h"

namespace shardmaster {

namespace {

// A node that receives leaders keeps this share of its CPU spare, so that it does not become busy.
constexpr double kSpareKept = 0.25;
// No split is worth a smaller share of a node's CPU.
constexpr double kReliefMin = 0.05;
// A leader is not worth moving if it costs less than this fraction of its node's average leader.
constexpr double kLightShare = 0.1;
// A shard is split only if its request rate reaches this fraction of requests_max.
constexpr double kSplitShare = 0.05;
// A split chooses its key among this number of equally loaded parts.
constexpr size_t kParts = 8;
// The new shard gets this fraction of what could move, so that it still fits after some noise.
constexpr double kPartShare = 0.8;
// Steps of relief are ten seconds apart, so each may be this many times as large as other rounds.
constexpr size_t kLeadsFactor = 4;

// The member that has most CPU to spare, and the share of a node's CPU that may move to it.
struct Outlet {
  const Ledger::Seat* seat = nullptr;
  double share = 0;
};

Outlet FindOutlet(const Ledger& ledger, size_t shard) {
  Outlet best;
  for (const Ledger::Seat& seat : ledger.seats(shard)) {
    const double share = ledger.node(seat.node).spare - kSpareKept;
    if (share > best.share && MayLead(ledger, shard, seat)) best = {&seat, share};
  }
  best.share = std::min(best.share, ledger.node(ledger.leader(shard)).cpu - kCpuKept);
  return best;
}

// Whether a node without a replica of the shard could take load.
bool HasRoomElsewhere(const Ledger& ledger, size_t shard) {
  for (size_t index = 0; index < ledger.nodes(); ++index) {
    const Ledger::Node& node = ledger.node(index);
    if (node.takes() && node.spare >= kSpareKept + kReliefMin &&
        ledger.wants(shard).Find(paxos::MemberRole::kFull, node.zone) != nullptr &&
        ledger.shard(shard).configuration.FindNode(node.id) == nullptr) {
      return true;
    }
  }
  return false;
}

std::optional<Order> SplitToRelieve(Ledger* ledger, size_t shard, const std::string& busy) {
  const Picture::Shard& whole = ledger->shard(shard);
  const ShardLoad& load = whole.load;
  const double hot = ledger->picture().requests_max;
  if (load.requests < kSplitShare * hot || load.eighths.size() != kParts - 1) return std::nullopt;
  size_t parts = kParts / 2;
  if (const double share = FindOutlet(*ledger, shard).share; share >= kReliefMin) {
    const double fitting = kPartShare * share / ledger->LeadCost(shard) * kParts;
    parts = static_cast<size_t>(std::clamp<double>(fitting, 1, static_cast<double>(parts)));
  } else if (load.requests <= hot || !HasRoomElsewhere(*ledger, shard)) {
    // Otherwise the halves of a hot shard give the balancing of replicas something to move.
    return std::nullopt;
  }
  const storage::Key& at = load.eighths[kParts - 1 - parts];
  if (!Cuts(whole.keys.span(), at)) return std::nullopt;
  ledger->SetBusy(shard);
  return Order{.kind = Order::Kind::kSplit,
               .group = whole.group,
               .at = at,
               .reason = absl::StrCat(busy, ", and this shard has ", std::lround(load.requests),
                                      " requests a second; ", parts, " of its ", kParts,
                                      " parts can then move")};
}

// Sorts the shards by their ties to the node: local clients, and commits with other shards.
void SortByTies(const Ledger& ledger, runtime::NodeId node, std::vector<size_t>* shards) {
  const Demand& demand = ledger.demand();
  std::ranges::sort(*shards, {}, [&](size_t shard) {
    const double all = std::max(demand.Total(shard).minute, 1.0);
    const double ties = demand.From(shard, node).minute + std::min(demand.Shared(shard), all);
    return std::tuple(ties / all, -ledger.LeadCost(shard), shard);
  });
}

void Relieve(Ledger* ledger, size_t node, std::vector<size_t> shards, std::vector<Order>* orders) {
  const Ledger::Node& from = ledger->node(node);
  const std::string busy = absl::StrCat("node ", from.id.value(), " uses ",
                                        std::lround(100 * from.cpu), " % of its CPU");
  const double light = kLightShare * from.cpu / static_cast<double>(shards.size());
  std::erase_if(shards, [ledger, light](size_t shard) {
    return ledger->busy(shard) || ledger->shard(shard).held || ledger->LeadCost(shard) < light;
  });
  SortByTies(*ledger, from.id, &shards);
  const size_t before = orders->size();
  for (const size_t shard : shards) {
    if (from.leads_out >= kLeadsFactor * ledger->picture().leads_max) return;
    const Outlet outlet = FindOutlet(*ledger, shard);
    if (outlet.seat == nullptr || ledger->LeadCost(shard) > outlet.share) continue;
    orders->push_back(HandOver(ledger, shard, *outlet.seat, busy));
  }
  if (orders->size() > before) return;
  std::ranges::sort(shards, {},
                    [ledger](size_t shard) { return std::pair(-ledger->LeadCost(shard), shard); });
  for (const size_t shard : shards) {
    if (std::optional<Order> order = SplitToRelieve(ledger, shard, busy)) {
      orders->push_back(*std::move(order));
      return;
    }
  }
}

}  // namespace

std::vector<Order> RelieveBusyNodes(Ledger* ledger) {
  std::map<size_t, std::vector<size_t>> led;  // The shards in use, by busy leader.
  std::vector<bool> changing(ledger->nodes());
  for (size_t shard = 0; shard < ledger->picture().shards.size(); ++shard) {
    if (!ledger->demand().InUse(shard)) continue;
    const size_t leader = ledger->leader(shard);
    if (ledger->node(leader).strain == NodeLoad::Strain::kBusy) led[leader].push_back(shard);
    if (ledger->shard(shard).load.settled) continue;
    // The shard has a new leader or range, whose effect on its nodes is not measured yet.
    for (const Ledger::Seat& seat : ledger->seats(shard)) changing[seat.node] = true;
  }
  std::vector<Order> orders;
  for (auto& [node, shards] : led) {
    if (!changing[node]) Relieve(ledger, node, std::move(shards), &orders);
  }
  return orders;
}

}  // namespace shardmaster
