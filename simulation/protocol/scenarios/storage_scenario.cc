// Scenario storage: a flipped bit on disk must cause no damage.
//
// Replicas first run under load with crashes and disk failures. Then, repeatedly, one bit flips in
// a random log, store or metadata file of a running or stopped node. The flip must be detected or
// harmless (PX-CHECKSUM): no wrong data is served or voted on, the log survives, and the replica
// keeps its promises and soon has all of the group's data again.
#include <utility>

#include "simulation/protocol/frame/nemesis.h"
#include "simulation/protocol/paxos/paxos_cluster.h"
#include "simulation/protocol/paxos/paxos_harms.h"
#include "simulation/protocol/scenarios/scenario_list.h"

namespace simulation {
namespace {

using namespace std::chrono_literals;

constexpr runtime::Duration kUnrest = 6s;
constexpr int kTrials = 8;

// Flips one bit on the disk and restarts the node. Sometimes the node first runs with the damage.
void TurnABit(simulated::Universe* universe, simulated::NodeWorld* victim) {
  if (universe->random().Chance(0.3)) {
    victim->disk().FlipRandomBit();
    universe->RunFor(universe->random().Uniform(10ms, 3s));
    victim->Crash();
    universe->RunFor(1ms);
  } else {
    victim->Crash();
    universe->RunFor(1ms);
    victim->disk().FlipRandomBit();
  }
  victim->Restart();
  universe->RunFor(universe->random().Uniform(100ms, 3s));
}

}  // namespace

void RunStorageScenario(simulated::Universe* universe) {
  PaxosClusterOptions options;
  options.client_nodes = 1;
  PaxosCluster cluster(universe, options);
  std::vector<Harm> harms = ProcessHarms(universe);
  for (Harm& harm : DiskHarms(universe)) harms.push_back(std::move(harm));
  cluster.Chaos(std::move(harms), kUnrest);
  const auto victim = static_cast<uint32_t>(universe->random().Uniform(1, options.nodes));
  for (int trial = 0; trial < kTrials; ++trial) {
    cluster.Settle();
    if (!universe->violation().ok()) return;
    TurnABit(universe, &universe->node(runtime::NodeId(victim)));
  }
  cluster.Settle();
  cluster.DemandLife();
  cluster.DemandEquality();
  cluster.JudgeHistory();
}

}  // namespace simulation
