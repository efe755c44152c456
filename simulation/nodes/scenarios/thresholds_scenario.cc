// sql-thresholds: another SQL scenario, with its own faults and checks, while the limits of size in
// the floors below are small. The seeds take these scenarios in turn.
#include <array>

#include "runtime/base/check.h"
#include "runtime/base/threshold.h"
#include "simulation/nodes/scenarios/scenario_list.h"

namespace simulation {

void RunSqlThresholdsScenario(simulated::Universe* universe) {
  // Their number is prime, because some choose their own variants by a remainder of the seed.
  static constexpr std::array kScenarios = {
      "sql-backup", "sql-schema", "sql-levels",  "sql-coordinate", "sql-load",        "sql-stream",
      "sql-bulk",   "sql-loops",  "sql-migrate", "sql-history",    "sql-subscription"};
  const runtime::SmallThresholds thresholds(universe->random().Next());
  const Scenario& scenario = *FindScenario(kScenarios[universe->seed() % kScenarios.size()]);
  CHECK(scenario.regions.empty()) << scenario.name << " needs a universe with its regions";
  scenario.run(universe);
}

}  // namespace simulation
