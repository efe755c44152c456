// Scenario paxos-slow: three distant nodes that get only a small share of their processors.
//
// No node fails at first, so the groups must soon keep their leaders (PX-SLACK). Half of the seeds
// then inject all tolerated faults, while the timers are still long. Once the nodes have been
// healthy for a while, the leases must be as short as at the start.
#include <array>
#include <map>
#include <memory>

#include "absl/strings/str_cat.h"
#include "paxos/group.h"
#include "runtime/base/format.h"
#include "simulation/protocol/frame/nemesis.h"
#include "simulation/protocol/paxos/paxos_cluster.h"
#include "simulation/protocol/paxos/paxos_harms.h"
#include "simulation/protocol/scenarios/scenario_list.h"

namespace simulation {
namespace {

using namespace std::chrono_literals;

constexpr std::array kSlowNodes = {runtime::NodeId(1), runtime::NodeId(2), runtime::NodeId(3)};
constexpr runtime::Duration kSlowRoundTripMax = 200ms;
constexpr runtime::Duration kStarvation = 180s;
constexpr runtime::Duration kFaultsWithSlack = 15s;
// The longest slack is gone after three calm periods of 30 s.
constexpr runtime::Duration kCalmAfterStarvation = 120s;
// A node reaches the longest slack with its third lost lease.
constexpr int kLeadsLostPerGroupMax = 3 * static_cast<int>(kSlowNodes.size());

void PlaceFarApart(simulated::Universe* universe) {
  for (const runtime::NodeId one : kSlowNodes) {
    for (const runtime::NodeId other : kSlowNodes) {
      if (one >= other) continue;
      const runtime::Duration delay = universe->random().Uniform(70ms, kSlowRoundTripMax) / 2;
      universe->link(one, other).delay_min = universe->link(other, one).delay_min = delay;
    }
  }
}

// Each node runs for moments, and waits for its processor in between. Some waits last for seconds.
void StarveNodes(simulated::Universe* universe) {
  runtime::Random& random = universe->random();
  const runtime::MonotonicTime end = universe->now() + kStarvation;
  std::multimap<runtime::MonotonicTime, runtime::NodeId> turns;
  for (const runtime::NodeId id : kSlowNodes) turns.emplace(universe->now(), id);
  while (turns.begin()->first < end && universe->violation().ok()) {
    const auto [when, id] = *turns.begin();
    turns.erase(turns.begin());
    if (when > universe->now()) universe->RunFor(when - universe->now());
    simulated::NodeWorld& node = universe->node(id);
    if (node.paused()) {
      node.Resume();
      turns.emplace(when + random.Uniform(5ms, 30ms), id);
    } else {
      node.Pause();
      const runtime::Duration wait =
          random.Chance(0.05) ? random.Uniform(1500ms, 3500ms) : random.Uniform(20ms, 300ms);
      turns.emplace(when + wait, id);
    }
  }
  for (const runtime::NodeId id : kSlowNodes) {
    if (universe->node(id).paused()) universe->node(id).Resume();
  }
}

void DemandFewLostLeads(simulated::Universe* universe, int groups) {
  if (!universe->violation().ok()) return;
  double lost = 0;
  for (const runtime::NodeId id : kSlowNodes) {
    runtime::Metrics& metrics = universe->node(id).metrics();
    lost += metrics.GetCounter("isochron_paxos_leads_lost_total", "", {}).value();
  }
  if (lost <= groups * kLeadsLostPerGroupMax) return;
  universe->Fail(absl::StrCat("PX-SLACK: no node has failed, but ", groups, " groups have lost ",
                              lost, " leaders in ", runtime::FormatDuration(kStarvation)));
}

// A failover waits for the end of the lease.
void DemandShortLeases(simulated::Universe* universe) {
  if (!universe->violation().ok()) return;
  for (const runtime::NodeId id : kSlowNodes) {
    const paxos::Host& host = *FindPaxosNode(universe->node(id))->host();
    const runtime::Timestamp latest =
        universe->true_time() + host.options().support_length + 2 * kSlowRoundTripMax;
    for (const std::shared_ptr<paxos::Group>& group : host.groups()) {
      if (group->lease_end() <= latest) continue;
      return universe->Fail(absl::StrCat(
          "PX-SLACK: long after all was well, the lease of group ", group->id().value(),
          " lasts for ", runtime::FormatDuration(group->lease_end() - universe->true_time())));
    }
  }
}

}  // namespace

void RunPaxosSlowScenario(simulated::Universe* universe) {
  const auto groups = static_cast<int>(universe->random().Uniform(1, 3));
  PaxosCluster cluster(universe, {.groups = groups, .client_nodes = 1, .slow = true});
  PlaceFarApart(universe);
  cluster.Settle();
  StarveNodes(universe);
  DemandFewLostLeads(universe, groups);
  if (universe->random().Chance(0.5)) {
    cluster.Chaos(AllOf({ProcessHarms(universe), ClockHarms(universe), NetworkHarms(universe),
                         DiskHarms(universe), LeadHarms(universe)}),
                  kFaultsWithSlack);
  }
  cluster.Settle();
  universe->RunFor(kCalmAfterStarvation);
  DemandShortLeases(universe);
  cluster.DemandLife();
  cluster.DemandEquality();
  cluster.JudgeHistory();
}

}  // namespace simulation
