#include "simulation/protocol/frame/simulated_source.h"

#include <algorithm>

#include "runtime/base/random.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/experiments.h"

namespace simulation {
namespace {

using namespace std::chrono_literals;

// The mean one-way delay to the time daemon.
constexpr runtime::Duration kWay = 30us;
constexpr char kSlowReading[] = "simulation.slow_reading";
constexpr runtime::Duration kSlowWayMax = 50ms;

runtime::Duration OneWay(simulated::NodeWorld* world) {
  if (world->experiments().Buggify(kSlowReading)) return world->random().Uniform(0us, kSlowWayMax);
  // As on a real machine, the raw clock advances on the way.
  return std::max(world->random().Exponential(kWay), runtime::Duration(2));
}

}  // namespace

runtime::Duration SimulatedSource::CommonEpsilon(
    const simulated::SimulatedExperiments& experiments) {
  // The millisecond covers the daemon's own bound.
  return experiments.IsEnabled(kSlowReading) ? kSlowWayMax + 1ms : runtime::Duration();
}

runtime::Task<absl::StatusOr<truetime::Reading>> SimulatedSource::Read() {
  truetime::Reading reading;
  reading.before = truetime::ReadBase(world_->clocks(), base());
  CO_RETURN_IF_ERROR(co_await runtime::SleepFor(OneWay(world_)));
  CO_ASSIGN_OR_RETURN(const simulated::ReferenceReading answer, world_->time_daemon().Read());
  world_->experiments().Probe("simulation.wait.time_reply");
  CO_RETURN_IF_ERROR(co_await runtime::SleepFor(OneWay(world_)));
  reading.after = truetime::ReadBase(world_->clocks(), base());
  if (answer.leap == simulated::LeapStatus::kNotSynchronised) {
    co_return absl::UnavailableError("the time daemon has no sources");
  }
  // TT-BOUND: centred on the daemon's estimate of the true time, as with chrony.
  reading.interval = truetime::Interval::Around(answer.realtime + answer.correction,
                                                answer.root_dispersion + answer.root_delay / 2);
  reading.epsilon_min = epsilon_min_;
  reading.detail.correction = answer.correction;
  reading.detail.root_dispersion = answer.root_dispersion;
  reading.detail.root_delay = answer.root_delay;
  reading.detail.reference_age = answer.age;
  co_return reading;
}

}  // namespace simulation
