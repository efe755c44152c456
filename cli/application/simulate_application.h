// `isochron sim --workload`: runs a user's application over seeds, and prints the result.
#ifndef CLI_APPLICATION_SIMULATE_APPLICATION_H_
#define CLI_APPLICATION_SIMULATE_APPLICATION_H_

#include <optional>

#include "cli/application/application_flags.h"
#include "cli/common/parse.h"
#include "simulation/nodes/application/application_run.h"

namespace cli {

// The flags that an application shares with the scenarios.
struct ApplicationCampaign {
  SeedRange seeds;
  simulation::ApplicationSeed each;  // The campaign sets its `seed`.
  bool twice = false;
  bool verbose = false;
  bool json = false;
};

struct ApplicationVerdict {
  int exit = kExitOk;
  std::optional<simulation::Story> story = {};  // Set if an invariant broke.
};

// With --scripts-from, it only writes the scripts.
absl::StatusOr<ApplicationVerdict> SimulateApplication(const ApplicationFlags& flags,
                                                       ApplicationCampaign campaign);

}  // namespace cli

#endif  // CLI_APPLICATION_SIMULATE_APPLICATION_H_
