// isochron, as the preset `core` builds it: the commands that need no SQL.
#include <memory>

#include "cli/common/command.h"
#include "cli/common/dispatch.h"
#include "cli/simulator/sim_command.h"

namespace cli {
namespace {

std::unique_ptr<Command> MakeCoreSimCommand() { return MakeSimCommandWith(nullptr); }

}  // namespace
}  // namespace cli

int main(int argc, char** argv) {
  return cli::Dispatch(
      {.summary = "Isochron's core: the system of the Spanner paper, without SQL",
       .groups = {{"Simulate and check",
                   {cli::MakePlaygroundCommand, cli::MakeCoreSimCommand, cli::MakeCheckCommand}}},
       .first_step = "isochron playground"},
      {argv + 1, argv + argc});
}
