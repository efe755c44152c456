// Runs an application on complete nodes with the settings of `isochron start`.
//
// A run loads the schema, and goes through episodes: the first without a fault, and each later one
// with one fault. So every outage has one cause. The invariants are checked after each episode.
#ifndef SIMULATION_NODES_APPLICATION_APPLICATION_RUN_H_
#define SIMULATION_NODES_APPLICATION_APPLICATION_RUN_H_

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "simulation/nodes/application/application.h"
#include "simulation/protocol/scenario.h"
#include "simulation/protocol/story/story.h"

namespace simulation {

struct ApplicationSeed {
  uint64_t seed = 1;
  ClusterShape shape = {};
  std::set<std::string> without = {};
  simulated::TraceSink* trace = nullptr;
};

struct ApplicationResult {
  uint64_t hash = 0;
  std::string violation = {};       // Empty if the seed has passed.
  std::optional<Story> story = {};  // Set if the violation is a broken invariant.
};

// The names for Application::faults.
std::vector<std::string> ApplicationFaults(const ClusterShape& shape);

// Adds to `figures`. Fails with INVALID_ARGUMENT for a mistake in the application's files.
absl::StatusOr<ApplicationResult> RunApplication(const Application& application,
                                                 const ApplicationSeed& seed,
                                                 ApplicationFigures* figures);

// Adds only the round trips. All nodes are put equally far apart, and the clients take turns. A
// statement's latency is then a multiple of that distance.
absl::Status CountRoundTrips(const Application& application, const ApplicationSeed& seed,
                             ApplicationFigures* figures);

}  // namespace simulation

#endif  // SIMULATION_NODES_APPLICATION_APPLICATION_RUN_H_
