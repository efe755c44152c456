// ShellOutput: where the shell's results go: the terminal, a pager or a file.
#ifndef CLI_SHELL_SHELL_OUTPUT_H_
#define CLI_SHELL_SHELL_OUTPUT_H_

#include <fstream>
#include <string>

#include "absl/status/status.h"
#include "cli/terminal/result_table.h"

namespace cli {

class ShellOutput {
 public:
  // Sends further output to a file, or to standard output if `path` is empty.
  absl::Status Redirect(const std::string& path);

  void Write(const std::string& text);
  // With `may_page`, a table that does not fit on the screen goes to $PAGER.
  void WriteTable(const ResultTable& table, TableStyle style, bool may_page);
  // Fails if any output could not be written.
  absl::Status Flush();
  bool redirected() const { return !path_.empty(); }

 private:
  std::string path_;
  std::ofstream file_;
};

}  // namespace cli

#endif  // CLI_SHELL_SHELL_OUTPUT_H_
