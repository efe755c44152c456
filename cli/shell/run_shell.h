// RunShell: the body of `isochron sql`, after its flags are parsed.
#ifndef CLI_SHELL_RUN_SHELL_H_
#define CLI_SHELL_RUN_SHELL_H_

#include <string>
#include <vector>

#include "cli/client/sql_target.h"

namespace cli {

struct ShellScript {
  bool is_file;
  std::string text;  // The script itself, or its file's name.
};

struct RunShellOptions {
  std::vector<SqlTarget> targets;  // The shell connects to the first that answers.
  // They run in order. Without any, the shell reads standard input, interactively if that is a
  // terminal.
  std::vector<ShellScript> scripts = {};
  // Each is "name=value". They are applied in order, as by \set and \pset.
  std::vector<std::string> variables = {};
  std::vector<std::string> print_options = {};
  std::string output = {};  // As for \o.
  bool timing = false;
  bool single_transaction = false;
};

// Returns the process's exit status.
int RunShell(const RunShellOptions& options);

}  // namespace cli

#endif  // CLI_SHELL_RUN_SHELL_H_
