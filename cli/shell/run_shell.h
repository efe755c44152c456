// RunShell: the body of `isochron sql`, after its flags are parsed.
#ifndef CLI_SHELL_RUN_SHELL_H_
#define CLI_SHELL_RUN_SHELL_H_

#include <string>
#include <vector>

#include "cli/shell/shell.h"

namespace cli {

struct RunShellOptions {
  std::string address;
  std::string database = {};
  // Commands and files to run in order. With neither, the shell reads standard input, interactively
  // if that is a terminal.
  std::vector<std::string> commands = {};
  std::vector<std::string> files = {};
  ShellOptions shell = {};
};

// Returns the process's exit status.
int RunShell(RunShellOptions options);

}  // namespace cli

#endif  // CLI_SHELL_RUN_SHELL_H_
