#include "shardmaster/kernel/loops.h"

#include <algorithm>
#include <cmath>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "shardmaster/kernel/sizes.h"
#include "shardmaster/kernel/splits/load_splits.h"

namespace shardmaster {
namespace {

// A hot shard weighs 1, and so do this many shards of the largest size.
constexpr double kFullShardsPerWeight = 2;
// A follower does about this share of its leader's work for a write.
constexpr double kFollowerShare = 0.5;
// A lighter shard is not worth a move.
constexpr double kMovedWeightMin = 0.02;
// A lighter loop gives no shard away, unless it is busy.
constexpr double kLoopWeightMin = 0.25;
// With the shard, the new loop must weigh less than this share of what the old one did.
constexpr double kLighterShare = 0.8;
// A shard is the cause of a busy loop from this share of its weight.
constexpr double kHotShare = 0.5;

class LoopScales {
 public:
  explicit LoopScales(Ledger* ledger);

  // Whether a shard of one of its nodes is moving, or the shard cannot move now.
  bool MustWait(size_t shard) const;
  void Occupy(size_t shard);
  double WeightOf(size_t shard) const;
  std::optional<Order> Relieve(size_t shard) const;

 private:
  double WeightAt(size_t shard, size_t node) const;
  // The weight of a loop on the shard's nodes. Each node counts by the shard's weight there.
  double WeightOfLoop(size_t shard, int loop) const;
  // The share of one core that the loop uses at the shard's leader.
  double CpuOfLoop(size_t shard, int loop) const;
  bool IsCrowded(size_t shard, int loop) const { return CpuOfLoop(shard, loop) >= kCpuCrowded; }

  Ledger& ledger_;
  std::vector<std::vector<double>> weights_;  // By node and event loop.
  std::vector<const NodeLoad*> loads_;        // By node. Null if the picture lacks it.
  std::vector<bool> occupied_;
};

LoopScales::LoopScales(Ledger* ledger)
    : ledger_(*ledger),
      weights_(ledger->nodes(), {0.0}),
      loads_(ledger->nodes()),
      occupied_(ledger->nodes()) {
  for (const Picture::Node& node : ledger->picture().nodes) {
    weights_[ledger->IndexOf(node.node)].resize(node.loops);
    loads_[ledger->IndexOf(node.node)] = &node.load;
  }
  for (size_t shard = 0; shard < ledger->picture().shards.size(); ++shard) {
    for (const Ledger::Seat& seat : ledger->seats(shard)) {
      std::vector<double>& loops = weights_[seat.node];
      loops[ledger->shard(shard).loop % loops.size()] += WeightAt(shard, seat.node);
    }
  }
}

double LoopScales::WeightAt(size_t shard, size_t node) const {
  const ShardLoad& load = ledger_.shard(shard).load;
  const Picture& picture = ledger_.picture();
  const double requests =
      node == ledger_.leader(shard) ? load.requests : kFollowerShare * load.writes;
  const double full =
      static_cast<double>(load.bytes) / static_cast<double>(picture.rules.bytes_max);
  return requests / picture.requests_max + full / kFullShardsPerWeight;
}

double LoopScales::WeightOf(size_t shard) const {
  double squares = 0;
  double sum = 0;
  for (const Ledger::Seat& seat : ledger_.seats(shard)) {
    if (weights_[seat.node].size() == 1) continue;
    const double weight = WeightAt(shard, seat.node);
    squares += weight * weight;
    sum += weight;
  }
  return sum > 0 ? squares / sum : 0;
}

double LoopScales::WeightOfLoop(size_t shard, int loop) const {
  double products = 0;
  double sum = 0;
  for (const Ledger::Seat& seat : ledger_.seats(shard)) {
    const std::vector<double>& loops = weights_[seat.node];
    if (loops.size() == 1) continue;
    const double weight = WeightAt(shard, seat.node);
    products += weight * loops[loop % loops.size()];
    sum += weight;
  }
  return sum > 0 ? products / sum : 0;
}

double LoopScales::CpuOfLoop(size_t shard, int loop) const {
  const NodeLoad* const load = loads_[ledger_.leader(shard)];
  return load == nullptr || load->loops.empty() ? 0 : load->loops[loop % load->loops.size()];
}

bool LoopScales::MustWait(size_t shard) const {
  // The group needs its other members while one of them restarts.
  return ledger_.busy(shard) || !ledger_.shard(shard).absent.empty() ||
         std::ranges::any_of(ledger_.seats(shard), [this](const Ledger::Seat& seat) {
           const Ledger::Node& node = ledger_.node(seat.node);
           return occupied_[seat.node] || seat.copying || !node.takes() || !node.can_lead;
         });
}

void LoopScales::Occupy(size_t shard) {
  for (const Ledger::Seat& seat : ledger_.seats(shard)) occupied_[seat.node] = true;
}

std::optional<Order> LoopScales::Relieve(size_t shard) const {
  const Picture::Shard& it = ledger_.shard(shard);
  const double here = WeightOfLoop(shard, it.loop);
  const bool has_room = ledger_.node(ledger_.leader(shard)).has_room();
  const bool is_busy = !has_room && IsCrowded(shard, it.loop);
  if (here < kLoopWeightMin && !is_busy) return std::nullopt;
  std::pair<double, int> lightest(here, it.loop);
  for (int loop = 0; loop < std::ssize(weights_[ledger_.leader(shard)]); ++loop) {
    if (!IsCrowded(shard, loop)) lightest = std::min(lightest, {WeightOfLoop(shard, loop), loop});
  }
  const auto [there, loop] = lightest;
  Order order{.kind = Order::Kind::kChangeLoop, .group = it.group, .loop = loop};
  order.reason = absl::StrCat("loop ", it.loop, " weighs ", FormatWeight(here), " and loop ", loop,
                              " weighs ", FormatWeight(there));
  // The shard master looks for shard 1 on loop 0.
  const bool may_move = it.group != storage::GroupId(1);
  if (may_move && there + WeightOf(shard) < kLighterShare * here) {
    if (!ledger_.IsLarge(shard)) return order;
    // SH-JOIN: the parts would be joined again.
    if (has_room && ledger_.demand().InUse(shard)) return std::nullopt;
    return PartBeforeMove(ledger_, shard, order.reason);
  }
  // If the sessions keep the node busy, more loops would only add syncs.
  if (!is_busy || WeightOf(shard) < kHotShare * here) return std::nullopt;
  Homes homes;
  for (int other = 0; other < std::ssize(weights_[ledger_.leader(shard)]); ++other) {
    if (WeightOfLoop(shard, other) <= kLoopWeightMin * here && !IsCrowded(shard, other))
      homes.others.push_back({it.leader, other});
  }
  homes.spare = static_cast<double>(homes.others.size());
  return SplitForLoad(ledger_, shard, std::move(homes),
                      absl::StrCat("loop ", it.loop, " of node ", it.leader.value(), " uses ",
                                   std::lround(100 * CpuOfLoop(shard, it.loop)), " % of a core"));
}

}  // namespace

std::vector<Order> LevelLoops(Ledger* ledger) {
  LoopScales scales(ledger);
  std::vector<Order> orders;
  const auto give = [&](size_t shard, Order order) {
    ledger->SetBusy(shard);
    scales.Occupy(shard);
    orders.push_back(std::move(order));
  };
  const std::vector<Picture::Shard>& shards = ledger->picture().shards;
  for (size_t shard = 0; shard < shards.size(); ++shard) {
    const Picture::Shard& it = shards[shard];
    const int loop = it.parts.size() == 1 && !it.scattered ? it.parts.front().loop : it.loop;
    if ((!it.scattered && loop == it.loop) || scales.MustWait(shard)) continue;
    give(shard, {.kind = Order::Kind::kChangeLoop,
                 .group = it.group,
                 .loop = loop,
                 .reason = it.scattered ? "not all of its replicas are on that loop"
                                        : "it is the part of a busy shard that goes there"});
  }
  std::vector<std::pair<double, size_t>> heaviest;
  for (size_t shard = 0; shard < shards.size(); ++shard) {
    // The load of a shard with a new leader or range is not known yet.
    if (!shards[shard].load.settled && ledger->demand().InUse(shard)) scales.Occupy(shard);
    const double weight = scales.WeightOf(shard);
    if (weight < kMovedWeightMin || shards[shard].held || shards[shard].unused) continue;
    heaviest.emplace_back(-weight, shard);
  }
  std::ranges::sort(heaviest);
  for (const auto& [weight, shard] : heaviest) {
    if (scales.MustWait(shard) || ledger->joining(shard)) continue;
    if (std::optional<Order> order = scales.Relieve(shard)) give(shard, *std::move(order));
  }
  return orders;
}

}  // namespace shardmaster
