// Scenario truetime-liar: a minority of clocks beyond their bounds (TT-CONTRADICTION).
//
// Phase 1: some time daemons report a false time from the start. Once all nodes have a reading, one
// round of calls must expose them. Each correct node identifies exactly the faulty ones and stays
// synchronised. Each faulty node stops being time-safe and lists its timestamps as tainted. In a
// variant, half of the nodes agree on a false time, and no node may be blamed.
//
// Phase 2: a correct daemon switches to a false time.
//
// Phase 3: an oscillator exceeds its drift bound, with no daemon to correct it.
//
// After phases 1 and 2 the daemons are corrected, and all nodes must recover.
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "simulation/protocol/frame/time_cluster.h"
#include "simulation/protocol/frame/time_watchers.h"
#include "simulation/protocol/scenarios/scenario_list.h"

namespace simulation {
namespace {

using runtime::Duration;
using runtime::NodeId;
using simulated::NodeWorld;
using truetime::ClockState;
using namespace std::chrono_literals;

// The injected error far exceeds all error bounds combined, slow readings and a round's duration.
constexpr Duration kClockLieMin = 300ms;
constexpr Duration kClockLieMax = 5s;
// Up to this error the realtime clock is slewed, not stepped, so only the readings reveal it.
constexpr Duration kLargestSlewedLie = 900ms;
// Shorter than the three readings needed to trust a source.
constexpr Duration kNotYetTrusted = 1900ms;
constexpr double kWildDriftPpm = 20'000;
constexpr Duration kLiarPatience = 60s;
constexpr Duration kDaemonSettles = 10s;

std::set<NodeId> SomeMinority(simulated::Universe* universe, int count) {
  const int64_t liars = universe->random().Uniform(1, (count - 1) / 2);
  std::set<NodeId> chosen;
  while (static_cast<int64_t>(chosen.size()) < liars) {
    chosen.insert(NodeId(static_cast<uint32_t>(universe->random().Uniform(1, count))));
  }
  return chosen;
}

NodeId SomeNode(simulated::Universe* universe) {
  const auto count = static_cast<int64_t>(universe->nodes().size());
  return NodeId(static_cast<uint32_t>(universe->random().Uniform(1, count)));
}

// Runs until every node has ended a round that began after now.
bool OneRound(simulated::Universe* universe) {
  std::map<NodeId, uint64_t> begun;
  for (const auto& [id, node] : universe->nodes()) begun[id] = FindTimeNode(*node)->rounds();
  return universe->RunUntil(
      [&] {
        for (const auto& [id, node] : universe->nodes()) {
          // Wait for two rounds, because the first may have started earlier.
          if (FindTimeNode(*node)->rounds() < begun[id] + 2) return false;
        }
        return true;
      },
      kLiarPatience);
}

bool AllHaveRead(const simulated::Universe& universe) {
  for (const auto& [id, node] : universe.nodes()) {
    TimeNode* const program = FindTimeNode(*node);
    if (program == nullptr || !program->truetime().last_reading().has_value()) return false;
  }
  return true;
}

// Checks that every node has correctly identified the faulty clocks.
void CheckVerdicts(simulated::Universe* universe, const std::set<NodeId>& liars) {
  for (const auto& [id, node] : universe->nodes()) {
    const truetime::TrueTime& truetime = *FindTrueTime(*node);
    if (liars.contains(id)) {
      if (!truetime.TimeSafe()) continue;
      universe->Fail(absl::StrCat("TT-CONTRADICTION: node ", id.value(),
                                  " lies, and has not found out after a round"));
      continue;
    }
    const std::set<NodeId>& named = truetime.peers().detector().liars();
    if (named == liars && truetime.state() == ClockState::kSynchronised) continue;
    std::vector<std::string> names;
    for (const NodeId liar : named) names.push_back(absl::StrCat(liar.value()));
    universe->Fail(absl::StrCat("TT-CONTRADICTION: after a round node ", id.value(), " is ",
                                truetime::ClockStateName(truetime.state()), " and names [",
                                absl::StrJoin(names, " "), "] as liars"));
  }
}

// A clock that was wrong from the start was never confirmed, so all its timestamps must be tainted.
void CheckTaints(simulated::Universe* universe, const std::set<NodeId>& liars) {
  for (const NodeId liar : liars) {
    const TimeNode& program = *FindTimeNode(universe->node(liar));
    const truetime::TaintList& taints = FindTrueTime(universe->node(liar))->peers().taints();
    if (taints.tainted().size() + taints.dropped() >= program.stamped()) continue;
    universe->Fail(absl::StrCat("TT-CONTRADICTION: node ", liar.value(), " stamped ",
                                program.stamped(), " commits while it lied, and lists ",
                                taints.tainted().size(), " as tainted"));
  }
}

// Corrects the faulty daemons and requires all nodes to recover.
void TurnToTruth(simulated::Universe* universe, TimeWatchers* watchers,
                 const std::set<NodeId>& liars) {
  for (const NodeId liar : liars) universe->node(liar).time_daemon().Lie(Duration::zero());
  // The daemon's next poll steps the realtime clock back to true time, which disrupts the node
  // again.
  universe->RunFor(kDaemonSettles);
  if (!universe->RunUntil([&] { return AllSynchronised(*universe); }, kLiarPatience)) {
    return universe->Fail("TT-STATES: a former liar is not synchronised again");
  }
  for (const NodeId liar : liars) watchers->HoldAgain(liar);
  if (!OneRound(universe)) return universe->Fail("the nodes do not reach each other");
  CheckVerdicts(universe, {});
}

void LyingDaemons(simulated::Universe* universe, TimeWatchers* watchers,
                  const std::set<NodeId>& liars) {
  for (const NodeId liar : liars) {
    watchers->Excuse(liar);
    const Duration lie = universe->random().Uniform(kClockLieMin, kClockLieMax);
    universe->node(liar).time_daemon().Lie(universe->random().Chance(0.5) ? lie : -lie);
  }
  if (!universe->RunUntil([&] { return AllHaveRead(*universe); }, kLiarPatience) ||
      !OneRound(universe)) {
    return universe->Fail("the nodes do not reach each other");
  }
  CheckVerdicts(universe, liars);
  CheckTaints(universe, liars);
  TurnToTruth(universe, watchers, liars);
}

// Half of the daemons agree on a false time. Without a majority, no node may be blamed.
void EvenSplit(simulated::Universe* universe, TimeWatchers* watchers, int count) {
  std::set<NodeId> liars;
  const Duration lie = universe->random().Uniform(kClockLieMin, kLargestSlewedLie);
  for (int i = 1; i <= count / 2; ++i) {
    liars.emplace(static_cast<uint32_t>(i));
    watchers->Excuse(NodeId(static_cast<uint32_t>(i)));
    universe->node(NodeId(static_cast<uint32_t>(i))).time_daemon().Lie(lie);
  }
  if (!universe->RunUntil([&] { return AllHaveRead(*universe); }, kLiarPatience) ||
      !OneRound(universe)) {
    return universe->Fail("the nodes do not reach each other");
  }
  CheckVerdicts(universe, {});
  TurnToTruth(universe, watchers, liars);
}

// A correct source switches to a false time. Until its new readings are trusted, the interval spans
// both the old and the new time, and so still contains true time.
void TurningSource(simulated::Universe* universe, TimeWatchers* watchers) {
  const NodeId victim = SomeNode(universe);
  const Duration lie = universe->random().Uniform(kClockLieMin, kLargestSlewedLie);
  universe->node(victim).time_daemon().Lie(universe->random().Chance(0.5) ? lie : -lie);
  universe->RunFor(kNotYetTrusted);
  // Once the new readings are trusted, the interval narrows to the false time and peers detect it.
  watchers->Excuse(victim);
  universe->RunFor(kDaemonSettles);
  if (!OneRound(universe)) return universe->Fail("the nodes do not reach each other");
  CheckVerdicts(universe, {victim});
  TurnToTruth(universe, watchers, {victim});
}

void WildOscillator(simulated::Universe* universe, TimeWatchers* watchers) {
  const NodeId victim = SomeNode(universe);
  watchers->Excuse(victim);
  NodeWorld& node = universe->node(victim);
  node.time_daemon().SetSilent(true);
  node.clock().SetDrift(universe->random().Chance(0.5) ? kWildDriftPpm : -kWildDriftPpm);
  // After 20 s the clock is off by 400 ms, while its epsilon is about 5 ms.
  universe->RunFor(20s);
  if (!OneRound(universe)) return universe->Fail("the nodes do not reach each other");
  CheckVerdicts(universe, {victim});
}

}  // namespace

void RunTrueTimeLiarScenario(simulated::Universe* universe) {
  const auto count = static_cast<int>(universe->random().Uniform(3, 7));
  TimeWatchers watchers(universe, FindTrueTime);
  AddTimeNodes(universe, &watchers, count);
  if (count % 2 == 0 && universe->random().Chance(0.5)) {
    EvenSplit(universe, &watchers, count);
  } else {
    LyingDaemons(universe, &watchers, SomeMinority(universe, count));
  }
  if (universe->violation().ok()) TurningSource(universe, &watchers);
  if (universe->violation().ok()) WildOscillator(universe, &watchers);
}

}  // namespace simulation
