// SimulatedSource: the time source of a simulated node, its machine's simulated NTP daemon.
#ifndef SIMULATION_PROTOCOL_FRAME_SIMULATED_SOURCE_H_
#define SIMULATION_PROTOCOL_FRAME_SIMULATED_SOURCE_H_

#include <string>

#include "runtime/base/time.h"
#include "runtime/simulated/node_world.h"
#include "runtime/simulated/simulated_experiments.h"
#include "truetime/source.h"

namespace simulation {

// Behaves like a query to chronyd: request and reply take time, and the reply may never arrive.
// `world` must outlive this object.
class SimulatedSource final : public truetime::TimeSource {
 public:
  explicit SimulatedSource(simulated::NodeWorld* world, runtime::Duration epsilon_min = {})
      : world_(world), epsilon_min_(epsilon_min) {}

  // Some runs have slow readings, and a node that starts with one has a far larger epsilon than its
  // peers. Returns the `epsilon_min` that gives all nodes the same one, or 0 in the other runs.
  static runtime::Duration CommonEpsilon(const simulated::SimulatedExperiments& experiments);

  std::string name() const override { return "simulated"; }
  truetime::BaseClock base() const override { return truetime::BaseClock::kRaw; }
  runtime::Task<absl::StatusOr<truetime::Reading>> Read() override;

 private:
  simulated::NodeWorld* const world_;
  const runtime::Duration epsilon_min_;
};

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_FRAME_SIMULATED_SOURCE_H_
