#include "cli/shell/user_programs.h"

#include <pwd.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <sstream>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"

namespace cli {

namespace {

std::string VariableOr(const char* name, const std::string& otherwise) {
  const char* const value = std::getenv(name);
  return value == nullptr || *value == '\0' ? otherwise : value;
}

absl::Status SystemError(const std::string& what) {
  return absl::FailedPreconditionError(
      absl::StrCat(what, ": ", std::generic_category().message(errno)));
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
  absl::StatusOr<std::string> edited = EditFile(path);
  unlink(path.c_str());
  return edited;
}

absl::StatusOr<std::string> EditFile(const std::string& path) {
  const std::string editor = VariableOr("VISUAL", VariableOr("EDITOR", "vi"));
  if (std::system(absl::StrCat(editor, " ", QuotedForShell(path)).c_str()) != 0)
    return absl::FailedPreconditionError(
        absl::StrCat("the editor ", editor, " failed; set EDITOR to choose another"));
  return ContentsOf(path);
}

std::string ContentsOf(const std::string& path) {
  std::ostringstream contents;
  contents << std::ifstream(path).rdbuf();
  return contents.str();
}

absl::Status RunProgram(const std::string& command) {
  std::fflush(nullptr);
  // As in psql, the program's own exit status is no error.
  if (std::system(command.empty() ? "exec \"${SHELL:-/bin/sh}\"" : command.c_str()) == -1)
    return SystemError("cannot run " + command);
  return absl::OkStatus();
}

absl::StatusOr<std::string> OutputOfProgram(const std::string& command) {
  std::fflush(nullptr);
  std::FILE* const program = popen(command.c_str(), "r");
  if (program == nullptr) return SystemError("cannot run " + command);
  const auto on_interrupt = std::signal(SIGINT, SIG_IGN);
  std::string output;
  for (int c = std::fgetc(program); c != EOF; c = std::fgetc(program))
    output.push_back(static_cast<char>(c));
  const int status = pclose(program);
  std::signal(SIGINT, on_interrupt);
  if (WIFSIGNALED(status)) return absl::FailedPreconditionError(command + " was interrupted");
  return output;
}

std::string QuotedForShell(const std::string& text) {
  return absl::StrCat("'", absl::StrReplaceAll(text, {{"'", "'\\''"}}), "'");
}

std::string ExpandHome(const std::string& path) {
  if (!path.starts_with('~')) return path;
  const size_t end = std::min(path.find('/'), path.size());
  std::string home = end == 1 ? VariableOr("HOME", "") : "";
  if (home.empty()) {
    const passwd* const user =
        end == 1 ? getpwuid(geteuid()) : getpwnam(path.substr(1, end - 1).c_str());
    if (user == nullptr) return path;
    home = user->pw_dir;
  }
  return home + path.substr(end);
}

absl::Status ChangeDirectory(const std::string& path) {
  const std::string directory = ExpandHome(path.empty() ? "~" : path);
  return chdir(directory.c_str()) == 0 ? absl::OkStatus()
                                       : SystemError("cannot change to " + directory);
}

std::optional<std::string> GetEnvironment(const std::string& name) {
  const char* const value = std::getenv(name.c_str());
  return value == nullptr ? std::nullopt : std::optional<std::string>(value);
}

absl::Status SetEnvironment(const std::string& name, const std::optional<std::string>& value) {
  const int failed = value ? setenv(name.c_str(), value->c_str(), 1) : unsetenv(name.c_str());
  return failed == 0 ? absl::OkStatus() : SystemError("cannot set " + name);
}

}  // namespace cli
