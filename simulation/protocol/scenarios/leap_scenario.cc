// Scenario truetime-leap: a leap second is inserted or deleted while nodes crash and lose chronyd.
//
// The universe's true time is the smeared time. The daemons report UTC, and the oscillators count
// seconds of UTC. Readings pass through the code that converts chronyd's replies.
//
// Invariants (TT-LEAP): every interval contains the true time, and no commit is refused on a node
// without faults. All nodes are usable soon after the leap.
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "simulation/protocol/frame/nemesis.h"
#include "simulation/protocol/scenarios/scenario_list.h"
#include "simulation/protocol/story/captions.h"
#include "simulation/protocol/story/voice.h"
#include "truetime/chrony_source.h"
#include "truetime/truetime.h"

namespace simulation {
namespace {

using runtime::Duration;
using runtime::NodeId;
using runtime::Timestamp;
using simulated::NodeWorld;
using namespace std::chrono_literals;

constexpr NodeId kUnharmedNode(1);

// A leap second in true time. It restates the rule, so that it does not depend on LeapSmear.
struct LeapSecond {
  Timestamp midnight;
  int seconds;  // 1 if inserted, -1 if deleted.

  Timestamp SmearBegins() const { return midnight - 2010s; }
  Timestamp SmearEnds() const { return midnight - 10s - seconds * 1s; }
  // When a clock that shows UTC repeats or skips 23:59:59.
  Timestamp Step() const { return seconds > 0 ? midnight - 1s : midnight; }
  Duration UtcAhead(Timestamp now) const {
    if (now >= Step()) return 0s;
    return seconds * (std::clamp(now, SmearBegins(), SmearEnds()) - SmearBegins()) /
           (2000 - seconds);
  }
};

// A chronyd that announces the leap second.
class LeapingSource final : public truetime::TimeSource {
 public:
  LeapingSource(simulated::Universe* universe, NodeWorld* world, LeapSecond leap)
      : universe_(*universe), world_(*world), leap_(leap) {}

  std::string name() const override { return "simulated"; }
  truetime::BaseClock base() const override { return truetime::BaseClock::kRaw; }

  runtime::Task<absl::StatusOr<truetime::Reading>> Read() override {
    using enum truetime::ChronyLeapStatus;
    CO_ASSIGN_OR_RETURN(const simulated::ReferenceReading answer, world_.time_daemon().Read());
    const Timestamp now = universe_.true_time();
    const auto announced = leap_.seconds > 0 ? kInsertSecond : kDeleteSecond;
    truetime::ChronyTracking tracking;
    tracking.stratum = 2;
    tracking.leap_status = static_cast<uint16_t>(now < leap_.Step() ? announced : kNormal);
    tracking.reference_time = now - answer.age;
    tracking.correction = InSeconds(answer.correction + leap_.UtcAhead(now));
    tracking.root_delay = InSeconds(answer.root_delay);
    tracking.root_dispersion = InSeconds(answer.root_dispersion);
    const runtime::MonotonicTime raw = world_.clocks().Raw();
    co_return truetime::ReadingFromTracking(tracking, {raw, answer.realtime, answer.realtime, raw});
  }

 private:
  static truetime::ChronyFloat InSeconds(Duration length) {
    return {.value = std::chrono::duration<double>(length).count(), .rounding = 1e-9};
  }

  simulated::Universe& universe_;
  NodeWorld& world_;
  const LeapSecond leap_;
};

struct LeapingNode final : simulated::NodeProgram {
  LeapingNode(simulated::Universe* universe, NodeWorld* world, LeapSecond leap)
      : truetime(world, std::make_unique<LeapingSource>(universe, world, leap), {}) {
    truetime.Start();
  }

  truetime::TrueTime truetime;
};

std::vector<Harm> LeapHarms() {
  const auto crash = [](NodeWorld* node) -> std::function<void()> {
    if (node->node() == kUnharmedNode) return nullptr;
    node->Crash();
    return [node] { node->Restart(); };
  };
  const auto silence = [](NodeWorld* node) -> std::function<void()> {
    if (node->node() == kUnharmedNode) return nullptr;
    node->time_daemon().SetSilent(true);
    return [node] { node->time_daemon().SetSilent(false); };
  };
  return {{"crash", crash}, {"silent daemon", silence}};
}

// Puts the realtime clocks, which may step, into the story beside the intervals, which must not.
void ShowLeapingClocks(simulated::Universe* universe, const char* when) {
  for (const auto& [id, node] : universe->nodes()) {
    auto* const program = static_cast<LeapingNode*>(node->program());
    if (program == nullptr || !program->truetime.TimeSafe()) continue;
    Voice(universe).ShowArrow(LaneOf(id), LaneOf(id),
                              absl::StrCat(when, ": realtime ", CaptionOf(node->clock().Realtime()),
                                           ", interval ", CaptionOf(program->truetime.Now())));
  }
}

// From `healed` on, all nodes must be usable.
void CheckLeapingNodes(simulated::Universe* universe, Timestamp healed) {
  const Timestamp now = universe->true_time();
  for (const auto& [id, node] : universe->nodes()) {
    if (node->program() == nullptr) continue;
    truetime::TrueTime& clock = static_cast<LeapingNode*>(node->program())->truetime;
    if (!clock.Now().Contains(now)) {
      universe->Fail(absl::StrCat("TT-CONTAINS: node ", id.value(), " has lost the smeared time"));
    }
    if ((id == kUnharmedNode || now >= healed) && !clock.TimeSafe()) {
      universe->Fail(absl::StrCat("TT-LEAP: node ", id.value(),
                                  " is not usable: ", clock.CheckSafe().message()));
    }
  }
}

}  // namespace

void RunLeapScenario(simulated::Universe* universe) {
  runtime::Random& random = universe->random();
  // A universe starts at midnight.
  const LeapSecond leap{universe->true_time() + std::chrono::hours(24),
                        random.Chance(0.5) ? 1 : -1};
  const auto run_until = [universe](Timestamp moment) {
    if (universe->violation().ok()) universe->RunFor(moment - universe->true_time());
  };
  run_until(leap.SmearBegins() - random.Uniform(10s, 100s));
  std::map<NodeId, double> drift_ppm;
  for (const NodeId id : {kUnharmedNode, NodeId(2), NodeId(3)}) {
    const auto program = [universe, id, leap](runtime::World&) {
      return std::make_unique<LeapingNode>(universe, &universe->node(id), leap);
    };
    universe->AddNode(id, {.program = program, .time_daemon = {.step_threshold = 0s}});
    drift_ppm[id] = static_cast<double>(random.Uniform(-199, 199));
  }
  universe->RunFor(5s);
  const Timestamp healed = leap.midnight + 90s;
  universe->AddWatcher([universe, healed] { CheckLeapingNodes(universe, healed); });
  Nemesis nemesis(universe, {.harms = LeapHarms(), .blow_every = 15s, .harm_lasts = 30s});
  universe->Spawn(nemesis.Reign(leap.midnight + 10s - universe->true_time()));

  run_until(leap.SmearBegins());
  const double smear_ppm = 1e6 * leap.seconds / (2000 - leap.seconds);
  for (const auto& [id, node] : universe->nodes())
    node->clock().SetDrift(drift_ppm[id] + smear_ppm);
  run_until(leap.SmearEnds());
  for (const auto& [id, node] : universe->nodes()) node->clock().SetDrift(drift_ppm[id]);
  run_until(leap.Step());
  ShowLeapingClocks(universe, "before the leap second");
  for (const auto& [id, node] : universe->nodes()) {
    // The other nodes slew, as with chrony's `leapsecmode slew`.
    if (random.Chance(0.5)) node->clock().Step(-leap.seconds * 1s);
  }
  ShowLeapingClocks(universe, "after the leap second");
  run_until(healed + 10s);
}

}  // namespace simulation
