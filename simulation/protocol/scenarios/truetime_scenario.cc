// Scenario truetime: clocks within their bounds, whatever else happens to the machines.
//
// Nodes crash, pause and suspend. Clocks are stepped, slewed and drift at the allowed limit.
// Daemons stop answering, lose their sources, report wide bounds, and err by their full bound.
// TT-CONTAINS, TT-INTERSECT and TT-MONOTONE are checked on every node after every event, and each
// commit is checked against true time. After healing, every node must resynchronise in time
// (TT-STATES).
#include "absl/strings/str_cat.h"
#include "simulation/protocol/frame/nemesis.h"
#include "simulation/protocol/frame/time_cluster.h"
#include "simulation/protocol/frame/time_watchers.h"
#include "simulation/protocol/scenarios/scenario_list.h"

namespace simulation {
namespace {

using runtime::Duration;
using namespace std::chrono_literals;

constexpr Duration kClockChaos = 60s;
// True time must pass the bounds reported under a clock stepped by up to 5 s. Then the daemon must
// poll, and three readings must agree.
constexpr Duration kClocksHealed = 60s;

std::vector<Harm> TrueTimeHarms(simulated::Universe* universe) {
  return AllOf({ProcessHarms(universe), ClockHarms(universe), NetworkHarms(universe)});
}

}  // namespace

void RunTrueTimeScenario(simulated::Universe* universe) {
  const auto count = static_cast<int>(universe->random().Uniform(1, 5));
  TimeWatchers watchers(universe, FindTrueTime);
  AddTimeNodes(universe, &watchers, count);
  Nemesis nemesis(universe, {.harms = TrueTimeHarms(universe)});
  universe->Spawn(nemesis.Reign(kClockChaos));
  universe->RunFor(kClockChaos + 10s);
  if (!universe->RunUntil([&] { return AllSynchronised(*universe); }, kClocksHealed) &&
      universe->violation().ok()) {
    universe->Fail("TT-STATES: a node is not synchronised again long after all has healed");
  }
}

}  // namespace simulation
