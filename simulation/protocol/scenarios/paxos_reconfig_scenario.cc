// Scenario paxos-reconfig: the paxos scenario with continuous membership changes.
//
// An operator adds, promotes, pairs and removes members during the faults. Some faults are steered
// to a change, and to the short time in which a group has a pair. One machine's disk flips bits or
// is wiped, and its replicas are repaired from their peers or rejoin as new members. At the end,
// every group must have its target membership.
//
// Scenario paxos-witness: the same with witnesses and a read-only replica, one of which has the bad
// disk. A witness must store no row and never stand for election, and only voters choose a slot.
#include <utility>

#include "simulation/protocol/frame/nemesis.h"
#include "simulation/protocol/frame/steering.h"
#include "simulation/protocol/paxos/paxos_cluster.h"
#include "simulation/protocol/paxos/paxos_harms.h"
#include "simulation/protocol/scenarios/scenario_list.h"

namespace simulation {
namespace {

using namespace std::chrono_literals;

constexpr runtime::Duration kChangingChaos = 25s;

// The weight of disk damage among the harms, so that it occurs several times per run.
constexpr int kDamages = 5;

std::vector<Harm> HarmsAndChanges(simulated::Universe* universe, PaxosTruth* truth) {
  std::vector<Harm> harms =
      AllOf({ProcessHarms(universe), ClockHarms(universe), NetworkHarms(universe),
             DiskHarms(universe), LeadHarms(universe)});
  if (truth->bad_disks.empty()) return harms;
  for (int i = 0; i < kDamages; ++i) harms = AllOf({harms, DamageHarms(universe, truth)});
  return harms;
}

void RunWithChanges(simulated::Universe* universe, PaxosCluster* cluster) {
  const std::vector<Harm> outages =
      Only({"crash", "mute", "deaf", "hand-over"},
           AllOf({ProcessHarms(universe), NetworkHarms(universe), LeadHarms(universe)}));
  Steering steering(universe,
                    {{{"simulation.wait.member_change"}, outages, /*every=*/8s},
                     {{"simulation.wait.pair"}, {HalvedPair(universe)}, /*every=*/3s, /*lasts=*/3s},
                     {{"simulation.wait.pair"}, outages, /*every=*/10s}});
  cluster->Chaos(HarmsAndChanges(universe, &cluster->truth()), kChangingChaos);
  steering.Stop();
  cluster->Settle();
  cluster->DemandLife();
  cluster->DemandEquality();
  cluster->JudgeHistory();
}

}  // namespace

void RunPaxosReconfigScenario(simulated::Universe* universe) {
  PaxosClusterOptions options;
  options.nodes = static_cast<int>(universe->random().Uniform(3, 5));
  options.groups = static_cast<int>(universe->random().Uniform(1, 2));
  options.changes_members = true;
  PaxosCluster cluster(universe, options);
  if (universe->random().Chance(0.6)) {
    const auto bad = universe->random().Uniform(1, options.nodes);
    cluster.truth().bad_disks.insert(runtime::NodeId(static_cast<uint32_t>(bad)));
  }
  RunWithChanges(universe, &cluster);
}

void RunPaxosWitnessScenario(simulated::Universe* universe) {
  runtime::Random& random = universe->random();
  PaxosCluster cluster(universe, {.nodes = static_cast<int>(random.Uniform(4, 6)),
                                  .groups = static_cast<int>(random.Uniform(1, 2)),
                                  .changes_members = true,
                                  .roles = true});
  if (random.Chance(0.6)) cluster.truth().bad_disks.emplace(random.Chance(0.5) ? 3U : 4U);
  RunWithChanges(universe, &cluster);
}

}  // namespace simulation
