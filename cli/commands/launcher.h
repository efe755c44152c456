// Launcher: a command that another program of the same build runs, with the same arguments.
//
// The other program replaces this process, so its help, output, signals and exit status are the
// command's. If it is missing, the launcher builds it first. The packages have no launchers.
#ifndef CLI_COMMANDS_LAUNCHER_H_
#define CLI_COMMANDS_LAUNCHER_H_

#include <memory>

#include "cli/common/command.h"

namespace cli {

struct LaunchedProgram {
  const char* folder;  // Below the build's folder.
  const char* target;  // For scripts/build.
};

// `summary` must be that of the real command, because the list of all commands shows it.
std::unique_ptr<Command> MakeLauncher(const char* name, const char* summary,
                                      LaunchedProgram program);

}  // namespace cli

#endif  // CLI_COMMANDS_LAUNCHER_H_
