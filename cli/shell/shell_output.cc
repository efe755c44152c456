#include "cli/shell/shell_output.h"

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "cli/common/printable.h"
#include "cli/common/terminal.h"
#include "cli/shell/user_programs.h"

namespace cli {

namespace {

absl::Status CannotWrite(const std::string& what) {
  return absl::FailedPreconditionError(
      absl::StrCat("cannot write ", what, ": ", std::generic_category().message(errno)));
}

bool ShowsInPager(const std::string& text, PrintOptions::Pager pager) {
  const bool fits =
      std::ranges::count(text, '\n') < TerminalHeight() - 1 && WidestLine(text) <= TerminalWidth();
  return pager != PrintOptions::Pager::kOff && (pager == PrintOptions::Pager::kAlways || !fits) &&
         ShowInPager(text);
}

}  // namespace

bool ShellOutput::IsWorkbook(const std::string& path) {
  return !path.starts_with('|') && absl::EndsWithIgnoreCase(path, ".xlsx");
}

absl::Status ShellOutput::Redirect(const std::string& path) {
  if (path.empty()) return Close();
  std::fflush(nullptr);
  const bool program = path.starts_with('|');
  const std::string expanded = ExpandHome(path);
  std::FILE* const file =
      program ? popen(path.c_str() + 1, "we") : std::fopen(expanded.c_str(), "we");
  if (file == nullptr) return CannotWrite(path);
  absl::Status closed = Close();
  path_ = path;
  if (IsWorkbook(path)) {
    std::fclose(file);
    // The file is written last, perhaps after a change of the directory.
    std::error_code error;
    workbook_ = std::make_unique<Workbook>(std::filesystem::absolute(expanded, error).string());
  } else {
    file_ = file;
  }
  // A program that stops reading must not end the shell.
  if (program) on_broken_pipe_ = std::signal(SIGPIPE, SIG_IGN);
  return closed;
}

absl::Status ShellOutput::Close() {
  if (!redirected()) return absl::OkStatus();
  absl::Status closed = Flush();
  if (workbook_ != nullptr) {
    closed.Update(std::exchange(workbook_, nullptr)->Close());
  } else if (path_.starts_with('|')) {
    pclose(file_);
    std::signal(SIGPIPE, on_broken_pipe_);
  } else if (std::fclose(file_) != 0) {
    closed.Update(CannotWrite(path_));
  }
  file_ = nullptr;
  path_.clear();
  return closed;
}

void ShellOutput::Write(const std::string& text) {
  if (workbook_ != nullptr) {
    error_.Update(absl::InvalidArgumentError(
        absl::StrCat("the workbook ", path_, " takes only the rows of queries")));
  } else if (file_ != nullptr) {
    std::fwrite(text.data(), 1, text.size(), file_);
  } else {
    const std::string bytes = ForStandardOutput(text);
    std::fwrite(bytes.data(), 1, bytes.size(), stdout);
  }
}

void ShellOutput::Page(const std::string& text, PrintOptions::Pager pager) {
  if (redirected() || !HasScreen(stdout) || !ShowsInPager(Printable(text), pager)) Write(text);
}

void ShellOutput::WriteTable(const ResultTable& table, const PrintOptions& options) {
  TableStyle style = options.style;
  if (workbook_ != nullptr) return error_.Update(workbook_->AddSheet(table, !style.only_rows));
  style.width = TerminalWidth();
  if (redirected() || !HasScreen(stdout)) return Write(Draw(table, style));
  const std::string text = Printable(Draw(table, style));
  if (ShowsInPager(text, options.pager)) return;
  const bool has_header = !style.only_rows && style.layout == TableStyle::Layout::kAligned &&
                          style.expanded != TableStyle::Expanded::kOn && style.border < 2;
  const size_t header = has_header ? text.find('\n') : 0;
  std::printf("%s%s", Styled(text.substr(0, header), "1", stdout).c_str(), text.c_str() + header);
}

absl::Status ShellOutput::Flush() {
  if (file_ != nullptr && (std::fflush(file_) != 0 || std::ferror(file_) != 0)) {
    // A program such as `head` may stop reading.
    if (!path_.starts_with('|')) error_.Update(CannotWrite(path_));
    std::clearerr(file_);
  }
  if (std::fflush(stdout) != 0 || std::ferror(stdout) != 0)
    error_.Update(CannotWrite("the output"));
  return std::exchange(error_, absl::OkStatus());
}

}  // namespace cli
