#include "shardmaster/kernel/relief.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "shardmaster/kernel/leads.h"
#include "shardmaster/kernel/splits/common_tables.h"
#include "shardmaster/kernel/splits/load_splits.h"

namespace shardmaster {

namespace {

// A node that receives leaders keeps this share of its CPU spare, so that it does not become busy.
constexpr double kSpareKept = 0.25;
// No split is worth a smaller share of a node's CPU.
constexpr double kReliefMin = 0.05;
// A leader is not worth moving if it costs less than this fraction of its node's average leader.
constexpr double kLightShare = 0.1;
// A part goes only to a node that uses this much less of its CPU.
constexpr double kIdlerBy = 0.15;
// A node whose own clients use the shard keeps up to this share of it.
constexpr double kShareKeptMax = 0.7;
// Steps of relief are ten seconds apart, so each may be this many times as large as other rounds.
constexpr size_t kLeadsFactor = 4;

// The nodes that are to lead a part of a split that is on trial. Their load is not known yet.
using Promised = std::set<runtime::NodeId>;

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

// Returns the nodes with room for a part of the shard, first those whose clients use it most. Nodes
// in other regions count only if they have clients of the shard, or if there are no others.
std::vector<size_t> FindRoom(const Ledger& ledger, size_t shard, const Promised& promised) {
  const Ledger::Node& from = ledger.node(ledger.leader(shard));
  const auto use = [&](size_t node) {
    return ledger.demand().From(shard, ledger.node(node).id).recent;
  };
  std::vector<size_t> nodes;
  for (size_t index = 0; index < ledger.nodes(); ++index) {
    const Ledger::Node& node = ledger.node(index);
    if (node.spare >= kSpareKept && node.cpu <= from.cpu - kIdlerBy &&
        !promised.contains(node.id) && MayLeadAt(ledger, shard, index)) {
      nodes.push_back(index);
    }
  }
  const auto is_far = [&](size_t node) {
    return ledger.zone(ledger.node(node).zone).region != ledger.zone(from.zone).region &&
           use(node) < kEvidenceMin;
  };
  if (!std::ranges::all_of(nodes, is_far)) std::erase_if(nodes, is_far);
  std::ranges::sort(nodes, {}, [&](size_t node) {
    return std::tuple(-use(node), -ledger.node(node).spare, node);
  });
  return nodes;
}

// The CPU time that all nodes spend on the shard, in nodes.
double CostEverywhere(const Ledger& ledger, size_t shard) {
  double cpu = 0;
  for (size_t node = 0; node < ledger.nodes(); ++node) cpu += ledger.node(node).cpu;
  double requests = 1;
  for (const Picture::Shard& one : ledger.picture().shards) requests += one.load.requests;
  return std::max(cpu * ledger.shard(shard).load.requests / requests, kReliefMin);
}

// `rivals` is the number of busy nodes that have yet to get their share of the room, with this one.
Homes FindHomes(const Ledger& ledger, size_t shard, const Promised& promised, size_t rivals) {
  std::vector<size_t> nodes = FindRoom(ledger, shard, promised);
  const double cost = ledger.LeadCost(shard);
  const auto worth = static_cast<size_t>(std::max(cost / kReliefMin - 1, 0.0));
  nodes.resize(std::min((nodes.size() + rivals - 1) / rivals, worth));
  Homes homes;
  for (const size_t node : nodes) {
    homes.others.push_back({ledger.node(node).id, ledger.shard(shard).loop});
    homes.spare += ledger.node(node).spare;
  }
  if (nodes.empty()) return homes;
  homes.spare /= CostEverywhere(ledger, shard);
  // SH-LEAD: a node that gave away more would attract the parts again.
  const Ledger::Node& from = ledger.node(ledger.leader(shard));
  homes.share_local = ledger.demand().From(shard, from.id).recent /
                      std::max(ledger.demand().Total(shard).recent, 1.0);
  if (ledger.demand().IsMainClient(shard, from.id))
    homes.share_kept = std::min(1 - (from.cpu - kCpuKept) / cost, kShareKeptMax);
  return homes;
}

bool IsWorthASplit(const Ledger& ledger, size_t shard) {
  return ledger.shard(shard).load.requests >= kSplitShare * ledger.picture().requests_max;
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

void Relieve(Ledger* ledger, size_t node, std::vector<size_t> shards, size_t rivals,
             Promised* promised, std::vector<Order>* orders) {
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
    if (!IsWorthASplit(*ledger, shard) || ledger->shard(shard).load.samples.empty()) continue;
    const Homes homes = FindHomes(*ledger, shard, *promised, rivals);
    std::optional<Order> order = ChooseCommonTables(*ledger, shard, homes, busy);
    if (!order) order = SplitForLoad(*ledger, shard, homes, busy);
    if (!order) continue;
    ledger->SetBusy(shard);
    for (const Part& part : order->parts) promised->insert(part.node);
    orders->push_back(*std::move(order));
    return;
  }
}

}  // namespace

std::vector<Order> RelieveBusyNodes(Ledger* ledger) {
  std::map<size_t, std::vector<size_t>> led;  // The shards in use, by busy leader.
  std::vector<bool> changing(ledger->nodes());
  Promised promised;
  for (size_t shard = 0; shard < ledger->picture().shards.size(); ++shard) {
    for (const Part& part : ledger->shard(shard).parts) promised.insert(part.node);
    if (!ledger->demand().InUse(shard)) continue;
    const size_t leader = ledger->leader(shard);
    if (ledger->node(leader).strain == NodeLoad::Strain::kBusy) led[leader].push_back(shard);
    if (ledger->shard(shard).load.settled) continue;
    // The shard has a new leader or range, whose effect on its nodes is not measured yet.
    for (const Ledger::Seat& seat : ledger->seats(shard)) changing[seat.node] = true;
  }
  std::vector<Order> orders;
  for (size_t rivals = led.size(); auto& [node, shards] : led) {
    if (!changing[node]) Relieve(ledger, node, std::move(shards), rivals, &promised, &orders);
    --rivals;
  }
  return orders;
}

std::string WhyNotRelieved(const Ledger& ledger, size_t shard) {
  const ShardLoad& load = ledger.shard(shard).load;
  // A shard counts as the cause of a busy node from this share of its CPU.
  constexpr double kCauseShare = 0.5;
  const bool is_cause = ledger.node(ledger.leader(shard)).strain == NodeLoad::Strain::kBusy &&
                        ledger.LeadCost(shard) >= kCauseShare && IsWorthASplit(ledger, shard);
  if (!load.settled || (!is_cause && load.requests <= ledger.picture().requests_max)) return "";
  Homes homes = FindHomes(ledger, shard, {}, 1);
  // Without room, say what one more idle node or loop would meet.
  if (homes.others.empty()) homes = {.others = {{}}, .spare = 1};
  return WhyNoSplitPays(ledger, shard, std::move(homes));
}

}  // namespace shardmaster
