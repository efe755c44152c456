// The commands that need the simulator, in the program without it.
#include <memory>

#include "cli/commands/launcher.h"
#include "cli/common/command.h"

namespace cli {
namespace {

constexpr LaunchedProgram kWithSimulator = {.folder = "simulation", .target = "isochron"};

}  // namespace

std::unique_ptr<Command> MakeSimCommand() {
  return MakeLauncher("sim", "Run scenarios in the simulated world", kWithSimulator);
}

std::unique_ptr<Command> MakePlaygroundCommand() {
  return MakeLauncher("playground", "Try to break Paxos, leases and commits by hand, in a browser",
                      kWithSimulator);
}

// One of its experiments runs on simulated machines.
std::unique_ptr<Command> MakePaperCommand() {
  return MakeLauncher("paper",
                      "Repeat the Spanner paper's experiments, and write a page with the plots",
                      kWithSimulator);
}

std::unique_ptr<Command> MakeScaleCommand() {
  return MakeLauncher("scale",
                      "Add simulated nodes under load, and watch the shards split and spread",
                      kWithSimulator);
}

// It describes the flags of the commands above.
std::unique_ptr<Command> MakeGenerateCommand() {
  return MakeLauncher("generate", "Write the manual pages, and completion for bash and zsh",
                      kWithSimulator);
}

}  // namespace cli
