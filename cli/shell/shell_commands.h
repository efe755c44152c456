// ShellCommands: the shell's backslash commands.
#ifndef CLI_SHELL_SHELL_COMMANDS_H_
#define CLI_SHELL_SHELL_COMMANDS_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "cli/shell/shell.h"

namespace cli {

// An object runs one command.
class ShellCommands {
 public:
  explicit ShellCommands(Shell* shell)
      : shell_(*shell), session_(shell->session_), source_(*shell->source_) {}

  // Removes the command and its arguments from the front of `line`, and runs it.
  absl::Status Run(absl::string_view* line);

  static std::vector<std::string> Names();

 private:
  struct Command;
  static const std::vector<Command>& All();
  absl::StatusOr<const Command*> Find() const;
  absl::Status ReadArguments(const Command& command, absl::string_view* line);
  std::optional<std::string> Argument(size_t index) const;
  // The arguments from `first` on, with spaces between them.
  std::string Joined(size_t first = 0) const;

  // --- Statements ---
  // Returns the unfinished statement, which it removes, or else the last one.
  absl::StatusOr<std::string> TakeStatement();
  std::string CurrentStatement() const;
  absl::Status RunInto(const std::string& statement, const std::string& path,
                       Redirection redirection);
  absl::StatusOr<std::optional<ResultTable>> RunForRows();
  absl::Status Go();
  absl::Status GoSet();
  absl::Status GoExecute();
  absl::Status GoDescribe();
  absl::Status Watch();
  absl::Status Edit();
  absl::Status ShowStatement();
  absl::Status WriteStatement();
  absl::Status Reset();
  absl::Status Copy();

  // --- The catalog and the cluster (shell_cluster_commands.cc) ---
  // Whether results are in the layout for people, which may be drawn or shortened.
  bool ShowsPictures() const;
  absl::Status Describe();
  absl::Status ShowDefinition();
  absl::Status Shards();
  absl::Status Timeline();
  absl::Status TrueTime();
  absl::Status Demo();

  // --- Output ---
  absl::Status SetPrintOption(const std::string& name, const std::optional<std::string>& value);
  absl::Status PrintSet();
  absl::Status Align();
  absl::Status Timing();
  absl::Status Output();
  absl::Status Echo();

  // --- Variables and scripts ---
  absl::Status Set();
  absl::Status Unset();
  absl::Status Prompt();
  absl::Status Include();
  absl::Status Branch();
  absl::Status Restrict();

  // --- The connection and the system ---
  absl::Status Connect();
  absl::Status ConnectionInfo();
  absl::Status Password();
  absl::Status Encoding();
  absl::Status ExplainError();
  absl::Status System();
  absl::Status Directory();
  absl::Status GetEnv();
  absl::Status SetEnv();
  absl::Status Help();
  absl::Status SqlHelp();
  absl::Status Quit();

  Shell& shell_;
  ShellSession& session_;
  Shell::Source& source_;
  std::string name_;
  std::vector<std::string> arguments_;
};

}  // namespace cli

#endif  // CLI_SHELL_SHELL_COMMANDS_H_
