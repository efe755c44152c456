// Shell: runs SQL and backslash commands, interactively or from a script.
//
//   Shell shell(&client, {});
//   absl::Status done = shell.RunScript(std::cin);
#ifndef CLI_SHELL_SHELL_H_
#define CLI_SHELL_SHELL_H_

#include <iosfwd>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "cli/client/sql_client.h"
#include "cli/shell/completion.h"
#include "cli/shell/shell_output.h"
#include "cli/shell/statement_splitter.h"
#include "cli/terminal/result_table.h"

namespace cli {

struct ShellOptions {
  TableStyle style;
  bool timing = false;
  bool pager = true;  // Applies to interactive use only.
  // Show each statement before it runs.
  bool echo = false;
  // Continue a script after an error.
  bool keep_going = false;
  // Whether input comes from a user at a terminal.
  bool interactive = false;
};

class Shell {
 public:
  Shell(std::unique_ptr<SqlClient> client, ShellOptions options);
  ~Shell();

  // These return the first error, even if execution continued after it.
  absl::Status RunText(const std::string& text);
  absl::Status RunScript(std::istream* script);
  absl::Status RunFile(const std::string& path);
  // Prints an error returned by a Run method, unless it has been printed already.
  void Report(const absl::Status& error);
  // Runs the interactive loop until the user quits.
  void Converse(const std::string& history_file);

 private:
  friend class ShellCommands;

  // Replaces the usual source and destination of one statement's data.
  struct Redirection {
    std::istream* copy_from;
    ShellOutput* output;
  };

  // Processes one input line. Returns false if execution should stop.
  bool TakeLine(const std::string& line, absl::Status* error);
  absl::Status Run(const std::string& statement, Redirection redirection = {});
  // Runs the backslash command at the start of `line`.
  absl::Status Command(absl::string_view line);
  void Print(const SqlAnswer& answer, ShellOutput* output);
  void PrintError(const absl::Status& error, const std::string& statement);
  std::string Prompt() const;
  std::optional<std::vector<std::string>> Complete(const std::string& before,
                                                   const std::string& word,
                                                   const std::string& after);
  absl::Status LoadNames();
  // Runs an internal query and returns its rows without printing them.
  absl::StatusOr<ResultTable> Ask(const std::string& query);

  std::unique_ptr<SqlClient> client_;
  ShellOptions options_;
  StatementSplitter splitter_;
  std::istream* script_ = nullptr;  // For COPY FROM STDIN.
  std::string last_statement_;
  absl::Status last_printed_;
  ShellOutput output_;
  KnownNames names_;
  bool names_known_ = false;
  bool leaving_ = false;
  int depth_ = 0;  // The nesting depth of included files.
};

}  // namespace cli

#endif  // CLI_SHELL_SHELL_H_
