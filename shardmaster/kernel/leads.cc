#include "shardmaster/kernel/leads.h"

#include <algorithm>
#include <cmath>

#include "absl/strings/str_cat.h"

namespace shardmaster {

using Seat = Ledger::Seat;

namespace {

// Balancing margins, like those for replicas (members.cc). The minimum is lower because leadership
// is cheap to move and clients notice an imbalance.
constexpr double kLeadMarginMin = 0.5;
constexpr double kLeadMarginShare = 0.05;

// A shard is split for balance only if its request rate reaches this fraction of requests_max.
constexpr double kSplitShare = 0.05;
// A split for balance chooses its key among this number of equally loaded parts.
constexpr size_t kParts = 8;
// Nodes count as balanced if their leader loads differ by less than this fraction of the mean.
constexpr double kUnlevelShare = 0.2;

double Margin(const Ledger& ledger) {
  return std::max(kLeadMarginMin, kLeadMarginShare * ledger.mean_leads());
}

bool InPlace(const Ledger& ledger, size_t shard, const Ledger::Node& node) {
  const std::optional<size_t>& zone = ledger.wants(shard).leader_zone;
  return !zone || node.zone == *zone;
}

// Returns the best alternative leader, or null. Prefers the requested zone, then the lowest leader
// load.
const Seat* FindLeader(const Ledger& ledger, size_t shard) {
  const Seat* best = nullptr;
  for (const Seat& seat : ledger.seats(shard)) {
    const Ledger::Node& node = ledger.node(seat.node);
    if (!seat.member->voter || !node.takes() || node.id == ledger.shard(shard).leader) continue;
    if (!node.can_lead) continue;
    if (best != nullptr) {
      const Ledger::Node& other = ledger.node(best->node);
      const bool in_place = InPlace(ledger, shard, node);
      if (InPlace(ledger, shard, other) != in_place ? !in_place : other.leads <= node.leads) {
        continue;
      }
    }
    best = &seat;
  }
  return best;
}

std::string Compare(const Ledger::Node& from, const Ledger::Node& to) {
  return absl::StrCat("node ", from.id.value(), " has a leader load of ", FormatWeight(from.leads),
                      ", and node ", to.id.value(), " only ", FormatWeight(to.leads));
}

}  // namespace

std::optional<Order> LevelLead(Ledger* ledger, size_t shard) {
  if (ledger->leads_moved() >= ledger->picture().leads_max) return std::nullopt;
  const Picture::Shard& led = ledger->shard(shard);
  const Ledger::Node* const from = ledger->FindNode(led.leader);
  const Seat* const best = FindLeader(*ledger, shard);
  if (from == nullptr || best == nullptr) return std::nullopt;
  const Ledger::Node& to = ledger->node(best->node);
  const double weight = LeadWeight(led.load);
  const bool was_in_place = InPlace(*ledger, shard, *from);
  const bool in_place = InPlace(*ledger, shard, to);
  std::string reason;
  if (from->drained) {
    reason = absl::StrCat("node ", from->id.value(), " is drained");
  } else if (!was_in_place && in_place) {
    reason = absl::StrCat("its leader is wanted in zone ", ledger->zone_name(to.zone));
  } else if (was_in_place == in_place && led.load.settled &&
             to.leads + weight + Margin(*ledger) <= from->leads) {
    reason = Compare(*from, to);
  } else {
    return std::nullopt;
  }
  ledger->SetBusy(shard);
  ledger->MoveLead(ledger->IndexOf(from->id), best->node, weight);
  return Order{.kind = Order::Kind::kLead,
               .group = led.group,
               .node = to.id,
               .replica = best->member->replica,
               .reason = std::move(reason)};
}

std::optional<Order> SplitToLevel(Ledger* ledger, size_t shard) {
  // Split at most one shard per round, and only if no hand-over was ordered.
  if (ledger->leads_moved() > 0) return std::nullopt;
  const Picture::Shard& whole = ledger->shard(shard);
  const ShardLoad& load = whole.load;
  const Ledger::Node* const from = ledger->FindNode(whole.leader);
  const Seat* const best = FindLeader(*ledger, shard);
  if (!load.settled || load.requests < kSplitShare * ledger->picture().requests_max ||
      load.eighths.size() != kParts - 1 || from == nullptr || best == nullptr) {
    return std::nullopt;
  }
  const Ledger::Node& to = ledger->node(best->node);
  const double difference = from->leads - to.leads;
  if (InPlace(*ledger, shard, *from) != InPlace(*ledger, shard, to) ||
      difference <= kUnlevelShare * ledger->mean_leads()) {
    return std::nullopt;
  }
  // Split off enough of the upper parts to equalize the two nodes, but keep at least one.
  const double part = LeadWeight(load) / kParts;
  const size_t parts =
      static_cast<size_t>(std::clamp<double>(std::round(difference / 2 / part), 1, kParts - 1));
  const double weight = part * static_cast<double>(parts);
  const storage::Key& at = load.eighths[kParts - 1 - parts];
  if (to.leads + weight + Margin(*ledger) > from->leads || at <= whole.range.start ||
      !whole.range.Contains(at)) {
    return std::nullopt;
  }
  std::string reason = absl::StrCat(Compare(*from, to), "; ", parts, " of ", kParts,
                                    " parts of this shard level that");
  ledger->SetBusy(shard);
  // Account for the hand-over that will follow the split.
  ledger->MoveLead(ledger->IndexOf(from->id), best->node, weight);
  return Order{
      .kind = Order::Kind::kSplit, .group = whole.group, .at = at, .reason = std::move(reason)};
}

}  // namespace shardmaster
