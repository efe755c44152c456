// An invariant with one Boolean column has two readings: each value must be true, or each row is a
// violation. The simulator takes the first. This file finds those that may mean the second.
#ifndef CLI_APPLICATION_BOOLEAN_INVARIANTS_H_
#define CLI_APPLICATION_BOOLEAN_INVARIANTS_H_

#include <string>
#include <vector>

#include "simulation/nodes/application/application.h"
#include "simulation/nodes/application/application_run.h"

namespace cli {

// Rewrites the invariants that make sense only in the second reading. Returns a warning for each of
// them, for each that allows both readings, and for each that can never fail. If an invariant has
// one column, this loads the schema in a short run of its own.
std::vector<std::string> SettleBooleanInvariants(const simulation::ApplicationSeed& seed,
                                                 simulation::Application* application);

}  // namespace cli

#endif  // CLI_APPLICATION_BOOLEAN_INVARIANTS_H_
