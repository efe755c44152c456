// Scenario paxos: linearizable registers on groups with fixed membership, under all tolerated
// faults.
//
// Nodes crash (singly or all at once), pause and suspend. The network partitions, drops, duplicates
// and reorders. Disks stall, fill, fail and lose unsynced data. Clocks err within their bounds, and
// leaders hand over. The Paxos invariants are checked throughout. After healing, every node must
// write and read within three leases, the replicas must converge, and each key's history must be
// linearizable.
//
// Scenario paxos-rest has the same faults, but few clients, and hosts that rest between two writes.
// Readers and writers wake them. In a third of its seeds the clocks lie, as in paxos-liar.
#include <utility>

#include "simulation/protocol/frame/nemesis.h"
#include "simulation/protocol/paxos/paxos_cluster.h"
#include "simulation/protocol/paxos/paxos_harms.h"
#include "simulation/protocol/scenarios/scenario_list.h"

namespace simulation {
namespace {

using namespace std::chrono_literals;

constexpr runtime::Duration kPaxosChaos = 20s;

std::vector<Harm> PaxosScenarioHarms(simulated::Universe* universe) {
  return AllOf({ProcessHarms(universe), ClockHarms(universe), NetworkHarms(universe),
                DiskHarms(universe), LeadHarms(universe)});
}

void RunWithFixedMembers(simulated::Universe* universe, PaxosClusterOptions options) {
  options.nodes = universe->random().Chance(0.7) ? 3 : 5;
  options.voters = options.nodes;
  options.groups = static_cast<int>(universe->random().Uniform(1, options.rests ? 6 : 2));
  PaxosCluster cluster(universe, options);
  cluster.Chaos(PaxosScenarioHarms(universe), kPaxosChaos);
  cluster.Settle();
  cluster.DemandLife();
  cluster.DemandEquality();
  cluster.DemandLifeBesideAStalledDisk();
  cluster.JudgeHistory();
}

}  // namespace

void RunPaxosScenario(simulated::Universe* universe) { RunWithFixedMembers(universe, {}); }

void RunPaxosRestScenario(simulated::Universe* universe) {
  PaxosClusterOptions options{.clients_per_node = 1, .rests = true};
  if (universe->random().Uniform(0, 2) > 0) return RunWithFixedMembers(universe, options);
  options.clocks_lie = true;
  PaxosCluster cluster(universe, options);
  cluster.Chaos(AllOf({ProcessHarms(universe), ProcessHarms(universe), LyingHarms(universe)}),
                kPaxosChaos);
  cluster.Settle();
  cluster.DemandLife();
  cluster.DemandEquality();
  cluster.JudgeHistory();
}

}  // namespace simulation
