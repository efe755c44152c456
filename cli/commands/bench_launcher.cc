// isochron bench, in the programs without benchmarks.
#include <memory>

#include "cli/commands/launcher.h"
#include "cli/common/command.h"

namespace cli {

std::unique_ptr<Command> MakeBenchCommand() {
  return MakeLauncher("bench", "Run benchmarks on this machine",
                      {.folder = "bench", .target = "isochron_with_benchmarks"});
}

}  // namespace cli
