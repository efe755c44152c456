#include "simulation/protocol/steered/aimed_harms.h"

#include <algorithm>
#include <memory>
#include <optional>

#include "simulation/protocol/frame/drawn_options.h"
#include "simulation/protocol/frame/steering.h"
#include "simulation/protocol/paxos/paxos_harms.h"
#include "simulation/protocol/steered/node_parts.h"
#include "simulation/protocol/transactions/transaction_node.h"
#include "txn/leader/shard.h"

namespace simulation {

namespace {

using runtime::Duration;
using namespace std::chrono_literals;
using simulated::NodeWorld;
using simulated::Universe;
using Undo = std::function<void()>;

// With more shards than this, a merge replaces a split.
constexpr size_t kLiveShardsMax = 5;

struct LedShard {
  TransactionNode* leader;
  std::shared_ptr<paxos::Group> group;

  const storage::KeyRange& range() const { return txn::MachineOf(group).descriptor().keys.span(); }
  bool in_use() const {
    txn::Shard* const shard = leader->shards().FindShard(group->id());
    const txn::LockTable* const locks = shard ? shard->participant().lock_table() : nullptr;
    return locks != nullptr && locks->transactions() > 0;
  }
};

// Returns the shards that have keys and a leader, in key order.
std::vector<LedShard> LedShards(Universe* universe) {
  std::vector<LedShard> shards;
  for (const auto& [id, world] : universe->nodes()) {
    for (const std::shared_ptr<paxos::Group>& group : GroupsOf(*world)) {
      const LedShard shard{FindTransactionNode(*world), group};
      if (group->leading() && !shard.range().empty()) shards.push_back(shard);
    }
  }
  std::ranges::sort(shards, {}, [](const LedShard& one) { return one.range().start; });
  return shards;
}

Undo Reshape(Universe* universe, ShardOperator::Change change, const NodeWorld& waiting) {
  using enum ShardOperator::Change;
  const std::vector<LedShard> shards = LedShards(universe);
  if (shards.empty()) return nullptr;
  // A probe does not name its shard. Most likely it has locks, and its leader is the node.
  std::vector<size_t> lots;
  for (size_t i = 0; i < shards.size(); ++i) {
    const size_t weight = shards[i].leader->node() == waiting.node() ? 3 : 1;
    lots.insert(lots.end(), shards[i].in_use() ? 4 * weight : weight, i);
  }
  size_t drawn = OneOf(&universe->random(), lots);
  if (change == kSplit && shards.size() > kLiveShardsMax) change = kMerge;
  // In a merge, the shard takes either side.
  if (change == kMerge && drawn > 0 &&
      (drawn + 1 == shards.size() || universe->random().Chance(0.5))) {
    --drawn;
  }
  shards[drawn].leader->shard_operator().Begin(change, shards[drawn].group);
  return [] {};
}

void InjectEpsilon(NodeWorld* node, std::optional<Duration> epsilon) {
  if (!node->running()) return;
  node->loop(0).Post([node, epsilon] {
    if (truetime::TrueTime* const truetime = TrueTimeOf(*node))
      truetime->Inject({.epsilon = epsilon});
  });
}

}  // namespace

std::vector<Harm> ReshapingHarms(Universe* universe) {
  using enum ShardOperator::Change;
  const auto harm = [universe](const char* name, ShardOperator::Change change) {
    return Harm{name, [=](NodeWorld* node) { return Reshape(universe, change, *node); }};
  };
  return {harm("split", kSplit), harm("merge", kMerge), harm("move", kMove),
          harm("hand-over", kHandOver)};
}

std::vector<Harm> PlannedChanges(Universe* universe) {
  using enum ShardOperator::Change;
  const auto harm = [universe](const char* name, ShardOperator::Change change) {
    return Harm{name, [=](NodeWorld* node) { return Reshape(universe, change, *node); }};
  };
  std::vector<Harm> leads = Only({"hand-over", "preferred-leader"}, LeadHarms(universe));
  leads.front().name = "drain";
  return AllOf({ReshapingHarms(universe),
                {harm("split", kSplit), harm("divide", kDivide), harm("join", kJoin)},
                leads});
}

Harm WideInterval(Universe* universe) {
  return {"wide-interval", [universe](NodeWorld* node) -> Undo {
            InjectEpsilon(node, universe->random().Uniform(5ms, 80ms));
            return [node] { InjectEpsilon(node, std::nullopt); };
          }};
}

Harm NewErrorBound(Universe* universe) {
  return {"new-error-bound", [universe](NodeWorld* node) -> Undo {
            node->time_daemon().SetBound({},
                                         OneOf<Duration>(&universe->random(), {100us, 2ms, 30ms}));
            return [] {};
          }};
}

Harm ShortSuspension(Universe* universe) {
  return {"short-suspension", [universe](NodeWorld* node) -> Undo {
            const truetime::TrueTime* const truetime = TrueTimeOf(*node);
            if (truetime == nullptr || !truetime->TimeSafe() || node->paused()) return nullptr;
            const Duration length = universe->random().Uniform(1us, truetime->Now().width());
            node->Suspend();
            universe->scheduler().After(length, [node] { node->Wake(); });
            return [] {};
          }};
}

Harm PauseToEndOfLease(Universe* universe) {
  return {"pause-to-end-of-lease", [universe](NodeWorld* node) -> Undo {
            std::vector<runtime::Timestamp> ends;
            for (const std::shared_ptr<paxos::Group>& group : GroupsOf(*node)) {
              if (group->leading()) ends.push_back(group->lease_end());
            }
            if (ends.empty() || node->paused()) return nullptr;
            const Duration left = std::ranges::min(ends) - TrueTimeOf(*node)->Now().latest;
            const Duration length = left + universe->random().Uniform(-2ms, 500us);
            node->Pause();
            universe->scheduler().After(std::max(length, Duration(0)), [node] { node->Resume(); });
            return [] {};
          }};
}

}  // namespace simulation
