// Scenario truetime-neighbours: dozens of idle nodes, which compare their clocks only with their
// neighbours (TT-NEIGHBOURS).
//
// Phase 1: all clocks are right. No node may call more than its neighbours, and their answers must
// prove its commits.
//
// Phase 2: a minority agrees on a false time. It is a whole zone, or most of one node's neighbours.
// Every wrong clock must be found, and no right one may be blamed.
//
// Phase 3: the clocks are corrected, and the nodes must return to their neighbours.
#include <algorithm>
#include <functional>
#include <memory>
#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cluster/directory/neighbours.h"
#include "simulation/protocol/frame/simulated_source.h"
#include "simulation/protocol/scenarios/scenario_list.h"
#include "truetime/clock_exchange.h"
#include "truetime/truetime.h"

namespace simulation {
namespace {

using runtime::NodeId;
using namespace std::chrono_literals;

class ClockNode final : public simulated::NodeProgram {
 public:
  ClockNode(simulated::NodeWorld* world, const cluster::Directory& directory)
      : world_(*world),
        truetime_(world, std::make_unique<SimulatedSource>(world), {}),
        exchange_(world, {}, &truetime_.peers().detector()) {
    std::vector<NodeId> nodes;
    for (const auto& [node, record] : directory.nodes()) nodes.push_back(node);
    world_.network().SetClockStamper(&truetime_);
    truetime_.SetClusterNodes(nodes.size());
    truetime_.SetNeighbours(cluster::NeighboursOf(directory, world->node()));
    truetime_.Start();
    exchange_.SetPeers(nodes);
    exchange_.Start();
  }
  ~ClockNode() override { world_.network().SetClockStamper(nullptr); }

  truetime::TrueTime& truetime() { return truetime_; }

 private:
  simulated::NodeWorld& world_;
  truetime::TrueTime truetime_;
  truetime::ClockExchange exchange_;
};

// Fails the run with the first complaint about a node's clock.
void CheckEachClock(simulated::Universe* universe,
                    const std::function<const char*(NodeId, truetime::TrueTime*)>& complain) {
  for (const auto& [id, node] : universe->nodes()) {
    const char* const complaint =
        complain(id, &static_cast<ClockNode*>(node->program())->truetime());
    if (complaint == nullptr) continue;
    return universe->Fail(absl::StrCat("TT-NEIGHBOURS: node ", id.value(), " ", complaint));
  }
}

const char* StampCommit(NodeId, truetime::TrueTime* clock) {
  clock->Stamped(clock->Now().latest);
  return nullptr;
}

void CheckCalm(simulated::Universe* universe) {
  CheckEachClock(universe, StampCommit);
  universe->RunFor(6s);
  CheckEachClock(universe, [universe](NodeId, truetime::TrueTime* clock) -> const char* {
    const auto heard = std::ranges::count_if(universe->nodes(), [clock](const auto& node) {
      return clock->peers().detector().Hears(node.first);
    });
    if (!clock->TimeSafe()) return "distrusts a right clock";
    if (static_cast<size_t>(heard) > cluster::kNeighboursMax) return "asks all without a reason";
    return clock->peers().taints().since_proof() > 0 ? "has a commit without a proof" : nullptr;
  });
}

std::set<NodeId> DrawLiars(runtime::Random* random, const cluster::Directory& directory) {
  std::set<NodeId> liars;
  if (random->Chance(0.5)) {
    for (const auto& [node, record] : directory.nodes()) {
      if (record.zone == "0") liars.insert(node);
    }
    return liars;
  }
  // They are a majority around node 1, which is one of them or not.
  liars = cluster::NeighboursOf(directory, NodeId(1));
  while (liars.size() > cluster::kNeighboursMax / 2 + 2) liars.erase(liars.begin());
  if (random->Chance(0.5)) liars.emplace(1);
  return liars;
}

}  // namespace

void RunNeighboursScenario(simulated::Universe* universe) {
  runtime::Random& random = universe->random();
  const auto count = static_cast<uint32_t>(random.Uniform(16, 36));
  cluster::Directory directory;
  for (uint32_t node = 1; node <= count; ++node) {
    directory.Merge(cluster::NodeRecord{.node = NodeId(node), .zone = absl::StrCat(node % 3)});
  }
  const auto program = [directory](runtime::World& world) {
    return std::make_unique<ClockNode>(static_cast<simulated::NodeWorld*>(&world), directory);
  };
  for (const auto& [node, record] : directory.nodes())
    universe->AddNode(node, {.program = program});
  universe->RunFor(20s);
  CheckCalm(universe);

  const std::set<NodeId> liars = DrawLiars(&random, directory);
  const runtime::Duration lie = random.Chance(0.5) ? 800ms : -800ms;
  for (const NodeId liar : liars) universe->node(liar).time_daemon().Lie(lie);
  // A source must repeat its false time before it is trusted.
  universe->RunFor(30s);
  CheckEachClock(universe, [&liars](NodeId node, truetime::TrueTime* clock) -> const char* {
    if (liars.contains(node)) return clock->TimeSafe() ? "lies, and has not found out" : nullptr;
    const bool blames_others = !std::ranges::includes(liars, clock->peers().detector().liars());
    return !clock->TimeSafe() || blames_others ? "blames a right clock" : nullptr;
  });

  for (const NodeId liar : liars) universe->node(liar).time_daemon().Lie({});
  universe->RunFor(60s);
  if (universe->violation().ok()) CheckCalm(universe);
}

}  // namespace simulation
