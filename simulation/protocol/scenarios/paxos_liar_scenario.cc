// Scenario paxos-liar: clocks beyond their bounds.
//
// Leases may overlap and real-time order may be lost, so linearizability is not required. All else
// must hold (PX-CEILING): one value per slot, increasing timestamps, repeatable snapshots, no lost
// acknowledged write, equal replicas, and liveness once the clocks are correct.
#include <utility>

#include "simulation/protocol/frame/nemesis.h"
#include "simulation/protocol/paxos/paxos_cluster.h"
#include "simulation/protocol/paxos/paxos_harms.h"
#include "simulation/protocol/scenarios/scenario_list.h"

namespace simulation {
namespace {

using namespace std::chrono_literals;

constexpr runtime::Duration kLiarChaos = 20s;

std::vector<Harm> PaxosLiarHarms(simulated::Universe* universe) {
  return AllOf({ProcessHarms(universe), NetworkHarms(universe), LyingHarms(universe),
                LyingHarms(universe), LeadHarms(universe)});
}

}  // namespace

void RunPaxosLiarScenario(simulated::Universe* universe) {
  PaxosClusterOptions options;
  options.clocks_lie = true;
  PaxosCluster cluster(universe, options);
  cluster.Chaos(PaxosLiarHarms(universe), kLiarChaos);
  cluster.Settle();
  cluster.DemandLife();
  cluster.DemandEquality();
  cluster.JudgeHistory();
}

}  // namespace simulation
