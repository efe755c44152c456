#include "shardmaster/kernel/leads.h"

#include <algorithm>
#include <cmath>

#include "absl/strings/str_cat.h"

namespace shardmaster {

using Seat = Ledger::Seat;

namespace {

// As for replicas (members.cc). A lead costs less to move, and differences are seen by clients.
constexpr double kLeadMarginMin = 0.5;
constexpr double kLeadMarginShare = 0.05;

// A shard with fewer requests than this share of those that it is split for anyway is not worth a cut.
constexpr double kSplitShare = 0.05;
// Parts with about as many requests each, of which as many are split off as level two nodes.
constexpr size_t kParts = 8;
// Nodes whose leads differ by less than this share of the mean are level.
constexpr double kUnlevelShare = 0.2;

double Margin(const Ledger& ledger) {
  return std::max(kLeadMarginMin, kLeadMarginShare * ledger.mean_leads());
}

bool InPlace(const Ledger& ledger, size_t shard, const Ledger::Node& node) {
  const std::optional<size_t>& zone = ledger.wants(shard).leader_zone;
  return !zone || node.zone == *zone;
}

// Who could lead it instead: in the zone that is wanted, then who leads least. Null: nobody.
const Seat* FindLeader(const Ledger& ledger, size_t shard) {
  const Seat* best = nullptr;
  for (const Seat& seat : ledger.seats(shard)) {
    const Ledger::Node& node = ledger.node(seat.node);
    if (!seat.member->voter || !node.takes() || node.id == ledger.shard(shard).leader) continue;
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
  return absl::StrCat("node ", from.id.value(), " leads weight ", FormatWeight(from.leads),
                      ", node ", to.id.value(), " ", FormatWeight(to.leads));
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
  // One at a time, after all that can be levelled without.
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
  // As many of the upper parts as make both nodes equal; some stay.
  const double part = LeadWeight(load) / kParts;
  const size_t parts =
      static_cast<size_t>(std::clamp<double>(std::round(difference / 2 / part), 1, kParts - 1));
  const double weight = part * static_cast<double>(parts);
  const storage::Key& at = load.eighths[kParts - 1 - parts];
  if (to.leads + weight + Margin(*ledger) > from->leads || at <= whole.range.start ||
      !whole.range.Contains(at)) {
    return std::nullopt;
  }
  std::string reason = absl::StrCat(Compare(*from, to), ", and ", parts, " of ", kParts,
                                    " parts of this shard level that");
  ledger->SetBusy(shard);
  // As it will be when they have moved.
  ledger->MoveLead(ledger->IndexOf(from->id), best->node, weight);
  return Order{
      .kind = Order::Kind::kSplit, .group = whole.group, .at = at, .reason = std::move(reason)};
}

}  // namespace shardmaster
