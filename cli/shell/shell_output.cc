#include "cli/shell/shell_output.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/shell/user_programs.h"
#include "cli/terminal/printable.h"
#include "cli/terminal/terminal.h"

namespace cli {

namespace {

absl::Status CannotWrite(const std::string& what) {
  return absl::FailedPreconditionError(
      absl::StrCat("cannot write ", what, ": ", std::generic_category().message(errno)));
}

}  // namespace

absl::Status ShellOutput::Redirect(const std::string& path) {
  std::ofstream file;
  if (!path.empty()) file.open(path, std::ios::binary);
  if (!file) return CannotWrite(path);
  file_ = std::move(file);
  path_ = path;
  return absl::OkStatus();
}

void ShellOutput::Write(const std::string& text) {
  if (redirected()) {
    file_ << text;
  } else {
    const std::string bytes = ForStandardOutput(text);
    std::fwrite(bytes.data(), 1, bytes.size(), stdout);
  }
}

void ShellOutput::WriteTable(const ResultTable& table, TableStyle style, bool may_page) {
  style.width = TerminalWidth();
  if (redirected() || !HasScreen(stdout)) return Write(Draw(table, style));
  const std::string text = Printable(Draw(table, style));
  const bool fits =
      std::ranges::count(text, '\n') < TerminalHeight() - 1 && WidestLine(text) <= style.width;
  if (may_page && !fits && ShowInPager(text)) return;
  const bool has_header = !style.only_rows && (style.layout == TableStyle::Layout::kAligned ||
                                               style.layout == TableStyle::Layout::kAuto);
  const size_t header = has_header ? text.find('\n') : 0;
  std::printf("%s%s", Styled(text.substr(0, header), "1", stdout).c_str(), text.c_str() + header);
}

absl::Status ShellOutput::Flush() {
  if (redirected() && !file_.flush()) return CannotWrite(path_);
  if (std::fflush(stdout) != 0 || std::ferror(stdout) != 0) return CannotWrite("the output");
  return absl::OkStatus();
}

}  // namespace cli
