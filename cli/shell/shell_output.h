// ShellOutput: where results go: the terminal, a pager, a file, a program or a workbook.
#ifndef CLI_SHELL_SHELL_OUTPUT_H_
#define CLI_SHELL_SHELL_OUTPUT_H_

#include <cstdio>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "cli/shell/print_options.h"
#include "cli/terminal/result_table.h"
#include "cli/terminal/workbook.h"

namespace cli {

class ShellOutput {
 public:
  ShellOutput() = default;
  ~ShellOutput() { Close().IgnoreError(); }
  ShellOutput(const ShellOutput&) = delete;
  ShellOutput& operator=(const ShellOutput&) = delete;

  // Whether Redirect() makes a workbook of this file, with a sheet for each result.
  static bool IsWorkbook(const std::string& path);

  // Sends further output to a file, to the program after a leading |, or to standard output if
  // `path` is empty. If the file cannot be opened, the output stays where it was.
  absl::Status Redirect(const std::string& path);
  // Completes the file or waits for the program, and returns to standard output.
  absl::Status Close();

  void Write(const std::string& text);
  // These use the pager only if the text goes to a screen.
  void Page(const std::string& text, PrintOptions::Pager pager);
  void WriteTable(const ResultTable& table, const PrintOptions& options);
  // Fails if any output since the last call could not be written.
  absl::Status Flush();
  bool redirected() const { return !path_.empty(); }

 private:
  std::string path_;
  std::FILE* file_ = nullptr;  // Null for standard output and for a workbook.
  std::unique_ptr<Workbook> workbook_;
  absl::Status error_;
  void (*on_broken_pipe_)(int) = nullptr;  // The handler to restore after a program.
};

}  // namespace cli

#endif  // CLI_SHELL_SHELL_OUTPUT_H_
