// The plays about TrueTime.
#include <string>

#include "absl/strings/str_cat.h"
#include "runtime/base/format.h"
#include "simulation/protocol/story/captions.h"
#include "simulation/protocol/story/group_stage.h"
#include "simulation/protocol/story/plays.h"

namespace simulation {
namespace {

using absl::StrCat;
using runtime::NodeId;
using simulated::Universe;
using truetime::Interval;
using namespace std::chrono_literals;

constexpr GroupCast kOneClock{.nodes = 1, .has_group = false};

Interval AskTheTime(GroupStage* stage, const char* client) {
  const Interval now = stage->ClockOf(1).Now();
  stage->ShowArrow("node 1", client,
                   StrCat("epsilon ", runtime::FormatDuration((now.latest - now.earliest) / 2)));
  return now;
}

void PlayDriftingClock(Universe* universe) {
  GroupStage stage(universe, kOneClock);
  simulated::NodeWorld& node = universe->node(NodeId(1));
  node.clock().SetDrift(150);
  stage.Say("The oscillator of node 1 gains 0.15 ms a second. It has just asked a time server.");
  Interval now = AskTheTime(&stage, "Alice");
  stage.Say("The server falls silent for 30 s, so the node counts on its oscillator alone.");
  stage.ShowFault(1, "loses its time server");
  node.time_daemon().SetSilent(true);
  for (int i = 0; i < 3; ++i) {
    universe->RunFor(10s);
    now = AskTheTime(&stage, "Alice");
  }
  const runtime::Timestamp truth = universe->true_time();
  stage.Say(StrCat("At the true time ", CaptionOf(truth), ", Alice is told ", CaptionOf(now), "."));
  if (truth < now.earliest || truth > now.latest)
    universe->Fail("TT-CONTAINS: true time is outside the interval.");
}

void PlayVagueReading(Universe* universe) {
  GroupStage stage(universe, kOneClock);
  stage.Say("Node 1 has a precise reading of the time.");
  AskTheTime(&stage, "Alice");
  stage.Say("The path to its time server is congested. New readings are uncertain by 40 ms.");
  stage.ShowFault(1, "its readings become vague");
  universe->node(NodeId(1)).time_daemon().SetBound(80ms, 100us);
  universe->RunFor(6s);
  const Interval now = AskTheTime(&stage, "Alice");
  stage.Say(StrCat("After 6 s its interval is ", runtime::FormatDuration(now.latest - now.earliest),
                   " wide. Each commit waits that long."));
  if (now.latest - now.earliest > 5ms)
    universe->Fail("TT-INTERSECT: the old reading and the drift prove a far narrower interval.");
}

void PlayStepBack(Universe* universe) {
  GroupStage stage(universe, kOneClock);
  stage.On(1, [&stage] { stage.ClockOf(1).Inject({.epsilon = 20ms}); });
  universe->RunFor(500ms);
  stage.Say("The clock of node 1 is uncertain by 20 ms, so its interval is wide.");
  const runtime::Timestamp first = AskTheTime(&stage, "Alice").latest;
  stage.Say(StrCat("Alice takes its upper end as a timestamp: ", CaptionOf(first), "."));
  stage.ShowFault(1, "its uncertainty shrinks");
  stage.On(1, [&stage] { stage.ClockOf(1).Inject({}); });
  universe->RunFor(2ms);
  const runtime::Timestamp second = AskTheTime(&stage, "Bob").latest;
  stage.Say(
      StrCat("The clock becomes precise. Then Bob takes a timestamp: ", CaptionOf(second), "."));
  if (second < first) universe->Fail("TT-MONOTONE: Bob came later, and has the lower timestamp.");
}

void PlayLyingClock(Universe* universe) {
  GroupStage stage(universe, {.has_group = false, .compares_clocks = true});
  stage.Say("Three nodes put their clock's interval on every message.");
  universe->RunFor(1s);
  stage.Say("The clock of node 1 jumps ahead by 200 ms, and still claims to be precise.");
  stage.ShowFault(1, "its clock jumps by 200 ms");
  stage.ShiftClock(1, 200ms);
  universe->RunFor(8s);
  for (const uint32_t node : {1, 2, 3}) {
    stage.ShowArrow(LaneOf(NodeId(node)), "Alice",
                    stage.ClockOf(node).TimeSafe() ? "a timestamp" : "no timestamp");
  }
  const bool trusted = stage.ClockOf(1).TimeSafe();
  stage.Say(
      StrCat("Its interval shares no point with the other two. Alice asks for a timestamp, and ",
             trusted ? "gets one." : "node 1 refuses."));
  if (trusted) universe->Fail("TT-CONTRADICTION: a clock that is provably wrong stays in use.");
}

}  // namespace

std::vector<Play> ClockPlays() {
  return {
      {{"drifting-clock", "a fast oscillator loses its time server", PlayDriftingClock},
       {"TT-BOUND", "TT-CONTAINS"}},
      {{"vague-reading", "an imprecise reading follows a precise one", PlayVagueReading},
       {"TT-INTERSECT"}},
      {{"step-back", "a wide interval becomes narrow", PlayStepBack}, {"TT-MONOTONE"}},
      {{"lying-clock", "one of three clocks leaves its error bound", PlayLyingClock},
       {"TT-CONTRADICTION", "TT-STATES", "TT-INJECT"}},
  };
}

}  // namespace simulation
