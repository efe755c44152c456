// isochron sim, in a program that has complete nodes.
#include <memory>

#include "cli/application/application_flags.h"
#include "cli/application/simulate_application.h"
#include "cli/common/command.h"
#include "cli/simulator/sim_command.h"
#include "simulation/nodes/node_scenarios.h"

namespace cli {
namespace {

class SqlNodeSimulator final : public NodeSimulator {
 public:
  void Describe(CLI::App* sim) override { flags_.Describe(sim); }
  void AddScenarios() override { simulation::AddNodeScenarios(); }
  bool has_application() const override { return flags_.given(); }

  absl::StatusOr<ApplicationVerdict> RunApplication(const SharedSimFlags& shared) override {
    return SimulateApplication(
        flags_, {.seeds = shared.seeds,
                 .each = {.shape = shared.shape, .without = shared.without, .trace = shared.trace},
                 .twice = shared.twice,
                 .verbose = shared.verbose,
                 .json = shared.json});
  }

 private:
  ApplicationFlags flags_;
};

}  // namespace

std::unique_ptr<Command> MakeSimCommand() {
  return MakeSimCommandWith(std::make_unique<SqlNodeSimulator>());
}

}  // namespace cli
