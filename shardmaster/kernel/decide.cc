#include "shardmaster/kernel/decide.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <tuple>

#include "absl/strings/str_cat.h"
#include "shardmaster/kernel/joins.h"
#include "shardmaster/kernel/leads.h"
#include "shardmaster/kernel/ledger.h"
#include "shardmaster/kernel/loops.h"
#include "shardmaster/kernel/members.h"
#include "shardmaster/kernel/relief.h"
#include "shardmaster/kernel/sizes.h"
#include "shardmaster/kernel/splits/load_splits.h"

namespace shardmaster {

using runtime::NodeId;
using storage::GroupId;

namespace {

std::optional<Order> MoveByHand(Ledger* ledger, size_t shard, const Picture::Move& move) {
  Roles roles = RolesOf(ledger->shard(shard).configuration);
  const auto moved = roles.extract(move.from);
  if (moved.empty()) return std::nullopt;  // The move is complete.
  roles[move.to] = moved.mapped();
  return StepTowards(ledger, shard, roles,
                     absl::StrCat("it was asked for: from node ", move.from.value(), " to node ",
                                  move.to.value()));
}

std::optional<Order> KeepMaster(Ledger* ledger, size_t shard) {
  if (ledger->shard(shard).group == GroupId(1)) ledger->SetBusy(shard);
  return std::nullopt;
}

template <std::optional<Order> (*Ask)(Ledger*, size_t)>
std::optional<Order> InSmallCopies(Ledger* ledger, size_t shard) {
  return KeepCopySmall(*ledger, shard, Ask(ledger, shard));
}

class Round {
 public:
  explicit Round(const Picture* picture) : ledger_(picture), shards_(picture->shards.size()) {
    FindSpares(&ledger_);
  }

  // Asks for an order for each shard that has none yet.
  template <typename Ask>
  void ForEachIdle(Ask ask) {
    for (size_t shard = 0; shard < shards_; ++shard) {
      if (ledger_.busy(shard)) continue;
      if (std::optional<Order> order = ask(&ledger_, shard)) orders_.push_back(*std::move(order));
    }
  }

  // Asks for orders that concern several shards.
  void ForAll(std::vector<Order> (*ask)(Ledger*)) {
    for (Order& order : ask(&ledger_)) orders_.push_back(std::move(order));
  }

  // Returns the orders, each stamped with the shard state that it was computed from (SH-FENCE).
  std::vector<Order> Take(const Picture& picture) {
    std::map<GroupId, const Picture::Shard*> ordered;
    for (const Order& order : orders_) ordered[order.group] = nullptr;
    for (const Picture::Shard& shard : picture.shards) {
      const auto found = ordered.find(shard.group);
      if (found != ordered.end()) found->second = &shard;
    }
    for (Order& order : orders_) {
      order.generation = ordered[order.group]->generation;
      order.configured_at = ordered[order.group]->configured_at;
    }
    return std::move(orders_);
  }

 private:
  Ledger ledger_;
  const size_t shards_;
  std::vector<Order> orders_;
};

}  // namespace

std::vector<Order> Decide(const Picture& picture) {
  Round round(&picture);
  std::map<GroupId, Picture::Move> moves;
  for (const Picture::Move& move : picture.moves) moves.emplace(move.group, move);
  if (!moves.empty()) {
    round.ForEachIdle([&](Ledger* ledger, size_t shard) {
      const auto move = moves.find(picture.shards[shard].group);
      return move == moves.end() ? std::nullopt : MoveByHand(ledger, shard, move->second);
    });
  }
  round.ForEachIdle(SplitAtPlacement);
  // Merges come before repairs: a shard that is moving to another's nodes would appear to
  // have a surplus replica.
  round.ForEachIdle(MergeWithNext);
  round.ForAll(UndoSplits);
  round.ForAll(JoinTeams);
  round.ForEachIdle(InSmallCopies<RepairMembers>);
  round.ForEachIdle(SplitShard);
  round.ForEachIdle(PlaceLead);
  round.ForEachIdle(PlacePart);
  round.ForAll(LevelLoops);
  if (picture.keeps_master) round.ForEachIdle(KeepMaster);
  round.ForEachIdle(FollowClients);
  round.ForAll(GatherTeams);
  round.ForAll(RelieveBusyNodes);
  round.ForEachIdle(EndLaterCopies);
  round.ForEachIdle(LevelLead);
  round.ForEachIdle(CopyToClients);
  round.ForEachIdle(InSmallCopies<LevelReplicas>);
  return round.Take(picture);
}

std::vector<std::vector<NodeId>> PlaceNew(const Picture& picture, size_t count) {
  const Ledger ledger(&picture);
  std::set<std::tuple<double, NodeId, size_t>> nodes;  // Least loaded first.
  for (const Picture::Node& node : picture.nodes) {
    const Ledger::Node* const found = ledger.FindNode(node.node);
    if (found->takes()) nodes.emplace(found->replicas, found->id, found->zone);
  }
  std::vector<std::vector<NodeId>> places(count);
  for (std::vector<NodeId>& members : places) {
    std::map<std::string, size_t> in_region;
    std::map<size_t, size_t> in_zone;
    while (members.size() < std::min(ledger.default_wants().votes, nodes.size())) {
      const auto best =
          std::min_element(nodes.begin(), nodes.end(), [&](const auto& a, const auto& b) {
            const auto rank = [&](const auto& node) {
              const bool has = std::find(members.begin(), members.end(), std::get<NodeId>(node)) !=
                               members.end();
              const size_t zone = std::get<2>(node);
              return std::tuple(has, in_region[ledger.zone(zone).region], in_zone[zone], node);
            };
            return rank(a) < rank(b);
          });
      const auto [weight, node, zone] = *best;
      members.push_back(node);
      ++in_region[ledger.zone(zone).region];
      ++in_zone[zone];
      nodes.erase(best);
      nodes.emplace(weight + 1, node, zone);
    }
  }
  return places;
}

}  // namespace shardmaster
