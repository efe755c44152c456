#include "cli/shell/user_programs.h"

#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <iterator>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"

namespace cli {

namespace {

std::string VariableOr(const char* name, const std::string& otherwise) {
  const char* const value = std::getenv(name);
  return value == nullptr || *value == '\0' ? otherwise : value;
}

}  // namespace

bool ShowInPager(const std::string& text) {
  std::fflush(stdout);
  std::FILE* const pager = popen(VariableOr("PAGER", "less -FSX 2>/dev/null").c_str(), "w");
  if (pager == nullptr) return false;
  // Leaving the pager early, or pressing Ctrl-C in it, must not end the shell.
  const auto on_pipe = std::signal(SIGPIPE, SIG_IGN);
  const auto on_interrupt = std::signal(SIGINT, SIG_IGN);
  std::fwrite(text.data(), 1, text.size(), pager);
  const int status = pclose(pager);
  std::signal(SIGPIPE, on_pipe);
  std::signal(SIGINT, on_interrupt);
  constexpr int kNotFound = 127;
  return WEXITSTATUS(status) != kNotFound;
}

absl::StatusOr<std::string> EditInEditor(const std::string& text) {
  std::string path = VariableOr("TMPDIR", "/tmp") + "/isochron-XXXXXX.sql";
  const int descriptor = mkstemps(path.data(), 4);
  if (descriptor < 0) return absl::FailedPreconditionError(absl::StrCat("cannot create ", path));
  close(descriptor);
  std::ofstream(path) << text << "\n";
  const std::string editor = VariableOr("VISUAL", VariableOr("EDITOR", "vi"));
  const int status = std::system(
      absl::StrCat(editor, " '", absl::StrReplaceAll(path, {{"'", "'\\''"}}), "'").c_str());
  std::ifstream file(path);
  unlink(path.c_str());
  if (status != 0)
    return absl::FailedPreconditionError(
        absl::StrCat("the editor ", editor, " failed; set EDITOR to choose another"));
  return std::string(std::istreambuf_iterator<char>(file), {});
}

}  // namespace cli
