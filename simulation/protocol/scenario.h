// Scenario: a simulated workload with faults. Each seed determines one run of it.
//
// A scenario sets up a cluster in a Universe, injects faults while checking safety, then heals them
// and checks liveness. It reports a violation with Universe::Fail(), naming the rule.
#ifndef SIMULATION_PROTOCOL_SCENARIO_H_
#define SIMULATION_PROTOCOL_SCENARIO_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "runtime/base/geography.h"
#include "runtime/base/time.h"

namespace simulated {
class Universe;
class TraceSink;
}  // namespace simulated

namespace simulation {

struct Scenario {
  const char* name;
  const char* summary;  // A one-line description for users.
  std::function<void(simulated::Universe*)> run;
  // The probes that a campaign must reach, or the scenario has not tested what it is for.
  std::vector<std::string> required_probes = {};
  // The region of each node, unless the run is given other regions.
  std::vector<std::string> regions = {};
};

// All scenarios of this program, ordered from the lowest layer to the highest.
const std::vector<Scenario>& Scenarios();

// Appends the scenarios of a higher floor. Call it before any scenario or rule is looked up.
void AddScenarios(const std::vector<Scenario>& more);

// Returns null for an unknown name.
const Scenario* FindScenario(absl::string_view name);

// The result of running one seed.
struct SeedResult {
  uint64_t seed = 0;
  uint64_t hash = 0;  // A hash of all events. A seed yields the same hash in every build.
  uint64_t events = 0;
  runtime::Duration simulated{};  // Virtual time.
  absl::Status violation;         // The first invariant that broke.
  std::map<std::string, uint64_t> probes;
};

// Replaces what a seed would draw for a cluster of complete nodes (server_cluster.h).
struct ClusterShape {
  std::optional<int> nodes = {};
  std::optional<runtime::Duration> delay = {};  // The mean delay of a message, one way.
  runtime::Geography geography = {};
};

// Runs one seed. `without` names the protocol rules to switch off. `trace` may be null.
SeedResult RunSeed(const Scenario& scenario, uint64_t seed, const std::set<std::string>& without,
                   simulated::TraceSink* trace, const ClusterShape& shape = {});

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_SCENARIO_H_
