// SimulatedSource: the time source of a simulated node, its machine's simulated NTP daemon.
#ifndef SIMULATION_PROTOCOL_FRAME_SIMULATED_SOURCE_H_
#define SIMULATION_PROTOCOL_FRAME_SIMULATED_SOURCE_H_

#include <string>

#include "runtime/simulated/node_world.h"
#include "truetime/source.h"

namespace simulation {

// Behaves like a query to chronyd: request and reply take time, and the reply may never arrive.
// `world` must outlive this object.
class SimulatedSource final : public truetime::TimeSource {
 public:
  explicit SimulatedSource(simulated::NodeWorld* world) : world_(world) {}

  std::string name() const override { return "simulated"; }
  truetime::BaseClock base() const override { return truetime::BaseClock::kRaw; }
  runtime::Task<absl::StatusOr<truetime::Reading>> Read() override;

 private:
  simulated::NodeWorld* const world_;
};

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_FRAME_SIMULATED_SOURCE_H_
