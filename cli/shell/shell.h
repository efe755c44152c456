// Shell: reads SQL and backslash commands, interactively or from a script, and runs them.
//
//   Shell shell(&session);
//   absl::Status done = shell.RunScript(&std::cin);
#ifndef CLI_SHELL_SHELL_H_
#define CLI_SHELL_SHELL_H_

#include <deque>
#include <iosfwd>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "cli/shell/branches.h"
#include "cli/shell/completion.h"
#include "cli/shell/line_editor.h"
#include "cli/shell/shell_session.h"
#include "cli/shell/statement_splitter.h"

namespace cli {

class Shell {
 public:
  // `session` is connected, and outlives the shell.
  explicit Shell(ShellSession* session) : session_(*session) {}

  // These print all errors and return the first, even if execution continued after it.
  absl::Status RunText(const std::string& text);
  absl::Status RunScript(std::istream* script, const std::string& path = "");
  // The path "-" stands for standard input.
  absl::Status RunFile(const std::string& path);
  // Runs the interactive loop until the user quits.
  void Converse(const std::string& history_file);

 private:
  friend class ShellCommands;

  // A script or the terminal. Each has its own unfinished statement and \if blocks.
  struct Source {
    std::istream* script = nullptr;  // Null for the terminal.
    std::string path = {};           // Empty unless the script is a file.
    int line = 0;
    std::deque<std::string> waiting = {};  // Lines from the history or the editor that come next.
    StatementSplitter splitter = {};
    Branches branches = {};
    StatementSplitter::Buffer before_skipping = {};  // The statement when a false branch began.
  };

  // These return false if the source should stop. They keep the first error in `*error`.
  bool TakeLines(const std::string& text, absl::Status* error);
  bool TakeLine(std::string line, absl::Status* error);
  // Handles help, quit and the like at the prompt. Returns the line that should run instead.
  std::string TranslateTypedLine(const std::string& line) const;
  // Runs the backslash command at which the splitter has stopped.
  absl::Status Command();

  std::string Prompt() const;
  std::optional<std::vector<std::string>> Complete(const std::string& before,
                                                   const std::string& word,
                                                   const std::string& after);
  absl::Status LoadNames();

  ShellSession& session_;
  Source* source_ = nullptr;
  LineEditor* editor_ = nullptr;  // Null unless the shell is interactive.
  KnownNames names_;
  bool names_known_ = false;
  bool leaving_ = false;
  std::optional<std::string> restricted_by_;  // The key of \restrict.
  int depth_ = 0;                             // The nesting depth of included files.
};

}  // namespace cli

#endif  // CLI_SHELL_SHELL_H_
