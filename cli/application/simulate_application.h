// `isochron sim --workload`: runs a user's application over seeds, and prints the result.
#ifndef CLI_APPLICATION_SIMULATE_APPLICATION_H_
#define CLI_APPLICATION_SIMULATE_APPLICATION_H_

#include "cli/application/application_flags.h"
#include "cli/common/parse.h"
#include "cli/simulator/sim_command.h"
#include "simulation/nodes/application/application_run.h"

namespace cli {

// The runs of an application.
struct ApplicationCampaign {
  SeedRange seeds;
  simulation::ApplicationSeed each;  // The campaign sets its `seed`.
  bool twice = false;
  bool verbose = false;
  bool json = false;
};

// With --scripts-from, it only writes the scripts.
absl::StatusOr<ApplicationVerdict> SimulateApplication(const ApplicationFlags& flags,
                                                       ApplicationCampaign campaign);

}  // namespace cli

#endif  // CLI_APPLICATION_SIMULATE_APPLICATION_H_
