// Steering: injects faults at the moment when a node reaches a probe.
//
//   Steering steering(universe, {{.probes = {"txn.wait.reports"}, .harms = LeadHarms(universe)}});
//   universe->RunFor(5s);
//   steering.Stop();
//
// A fault at a random time rarely hits a short wait. A steered fault follows the very event that
// began the wait, and hits the node that waits. Each probe rests after a strike, so that frequent
// probes do not crowd out rare ones. A strike counts as the probe "steered.<probe>".
//
// Lifetime: a universe has one Steering at a time, and runs no event after its destruction.
#ifndef SIMULATION_PROTOCOL_FRAME_STEERING_H_
#define SIMULATION_PROTOCOL_FRAME_STEERING_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "runtime/simulated/universe.h"
#include "simulation/protocol/frame/nemesis.h"

namespace simulation {

// At each of `probes`, one of `harms` strikes.
struct Aim {
  std::vector<const char*> probes;
  std::vector<Harm> harms;
  // The mean rest between two strikes at one probe, and the mean duration of a fault.
  runtime::Duration every = std::chrono::seconds(1);
  runtime::Duration lasts = std::chrono::milliseconds(500);
};

// Returns the harms with these names. CHECKs that each exists.
std::vector<Harm> Only(const std::vector<std::string>& names, const std::vector<Harm>& harms);

class Steering {
 public:
  Steering(simulated::Universe* universe, std::vector<Aim> aims);
  ~Steering();
  Steering(const Steering&) = delete;
  Steering& operator=(const Steering&) = delete;

  // Ends the strikes and heals their faults.
  void Stop();

 private:
  struct Trigger {
    absl::string_view probe;
    const Aim* aim;
    runtime::MonotonicTime rests_until;
  };

  void Reached(absl::string_view probe);
  void Strike(Trigger* trigger, simulated::NodeWorld* node);
  void Rest(Trigger* trigger);

  simulated::Universe& universe_;
  const std::vector<Aim> aims_;
  runtime::Random random_;
  std::vector<Trigger> triggers_;
  ActiveFaults faults_{&universe_, &random_};
};

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_FRAME_STEERING_H_
