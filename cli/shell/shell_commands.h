// ShellCommands: the shell's backslash commands.
#ifndef CLI_SHELL_SHELL_COMMANDS_H_
#define CLI_SHELL_SHELL_COMMANDS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace cli {

class Shell;

class ShellCommands {
 public:
  explicit ShellCommands(Shell* shell) : shell_(*shell) {}

  // `line` holds the command and its argument. An error is printed as well as returned.
  absl::Status Run(absl::string_view line);

  static std::vector<std::string> Names();

 private:
  struct Command;
  static const std::vector<Command>& All();

  absl::Status Help(const std::string& argument);
  absl::Status Quit(const std::string& argument);
  absl::Status Timing(const std::string& argument);
  absl::Status Expanded(const std::string& argument);
  absl::Status OnlyRows(const std::string& argument);
  absl::Status Pager(const std::string& argument);
  absl::Status Go(const std::string& argument);
  absl::Status GoExpanded(const std::string& argument);
  absl::Status Edit(const std::string& argument);
  absl::Status Reset(const std::string& argument);
  absl::Status Copy(const std::string& argument);
  absl::Status Output(const std::string& argument);
  absl::Status Watch(const std::string& argument);
  absl::Status Include(const std::string& argument);
  absl::Status Connect(const std::string& argument);
  absl::Status Echo(const std::string& argument);
  absl::Status Describe(const std::string& argument);
  absl::Status Demo(const std::string& argument);
  absl::Status Timeline(const std::string& argument);

  // Sets `*value` from "on" or "off", or toggles it if there is no argument.
  absl::Status Switch(const std::string& argument, const char* what, bool* value);

  Shell& shell_;
};

}  // namespace cli

#endif  // CLI_SHELL_SHELL_COMMANDS_H_
