// `isochron sim`, and what a program with complete nodes adds to it.
#ifndef CLI_SIMULATOR_SIM_COMMAND_H_
#define CLI_SIMULATOR_SIM_COMMAND_H_

#include <memory>
#include <optional>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "cli/common/command.h"
#include "cli/common/parse.h"
#include "simulation/protocol/scenario.h"
#include "simulation/protocol/story/story.h"

namespace cli {

// The flags that a user's application shares with the scenarios.
struct SharedSimFlags {
  SeedRange seeds;
  simulation::ClusterShape shape;
  std::set<std::string> without;
  simulated::TraceSink* trace = nullptr;
  bool twice = false;
  bool verbose = false;
  bool json = false;
};

struct ApplicationVerdict {
  int exit = kExitOk;
  std::optional<simulation::Story> story = {};  // Set if an invariant broke.
};

// The part of the command that needs SQL. cli/application/ implements it.
class NodeSimulator {
 public:
  virtual ~NodeSimulator() = default;

  // Adds the flags that describe a user's application.
  virtual void Describe(CLI::App* sim) = 0;
  // Adds the scenarios and plays of complete nodes to those of the protocol.
  virtual void AddScenarios() = 0;
  virtual bool has_application() const = 0;
  virtual absl::StatusOr<ApplicationVerdict> RunApplication(const SharedSimFlags& shared) = 0;
};

// `nodes` is null in the core.
std::unique_ptr<Command> MakeSimCommandWith(std::unique_ptr<NodeSimulator> nodes);

}  // namespace cli

#endif  // CLI_SIMULATOR_SIM_COMMAND_H_
