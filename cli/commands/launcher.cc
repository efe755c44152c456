#include "cli/commands/launcher.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"

namespace cli {
namespace {

// The result points into `words`.
std::vector<char*> ArgvOf(std::vector<std::string>* words) {
  std::vector<char*> argv;
  argv.reserve(words->size() + 1);
  for (std::string& word : *words) argv.push_back(word.data());
  argv.push_back(nullptr);
  return argv;
}

// Returns whether the script has succeeded. The command's input and output are kept from it.
bool RunBuildScript(std::vector<std::string> words) {
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  posix_spawn_file_actions_adddup2(&actions, STDERR_FILENO, STDOUT_FILENO);
  const std::vector<char*> argv = ArgvOf(&words);
  pid_t pid = 0;
  const int error = posix_spawn(&pid, argv.front(), &actions, nullptr, argv.data(), environ);
  posix_spawn_file_actions_destroy(&actions);
  int status = 0;
  return error == 0 && waitpid(pid, &status, 0) == pid && status == 0;
}

class Launcher final : public Command {
 public:
  Launcher(const char* name, const char* summary, LaunchedProgram program)
      : name_(name), summary_(summary), program_(program) {}

  CLI::App* Describe(CLI::App* app) override { return app->add_subcommand(name_, summary_); }

  std::optional<int> RunUnparsed(const std::vector<std::string>& arguments) override {
    return Refuse(Launch(arguments));
  }

  int Run() override { return Refuse(Launch({name_})); }

 private:
  // Returns only if the program cannot be started.
  absl::Status Launch(std::vector<std::string> words) const {
    std::error_code error;
    const std::filesystem::path build =
        std::filesystem::read_symlink("/proc/self/exe", error).parent_path().parent_path();
    const std::filesystem::path program = build / program_.folder / "isochron";
    if (!std::filesystem::exists(program, error)) RETURN_IF_ERROR(Build(build));
    words.insert(words.begin(), program.string());
    execv(program.c_str(), ArgvOf(&words).data());
    return absl::FailedPreconditionError(
        absl::StrCat("cannot start ", program.string(), ": ", std::strerror(errno)));
  }

  // A preset's folder is build/PRESET of the checkout.
  absl::Status Build(const std::filesystem::path& build) const {
    const std::filesystem::path script = build.parent_path().parent_path() / "scripts/build";
    std::error_code error;
    if (!std::filesystem::exists(script, error)) {
      return absl::FailedPreconditionError(
          absl::StrCat("this program lacks the command ", name_, "; build the target ",
                       program_.target, ", and run its ", program_.folder, "/isochron"));
    }
    std::fprintf(stderr, "isochron: %s needs a second program, which is built first.\n", name_);
    if (RunBuildScript({script.string(), build.filename().string(), program_.target}))
      return absl::OkStatus();
    return absl::FailedPreconditionError(
        absl::StrCat("the program for the command ", name_, " could not be built"));
  }

  const char* const name_;
  const char* const summary_;
  const LaunchedProgram program_;
};

}  // namespace

std::unique_ptr<Command> MakeLauncher(const char* name, const char* summary,
                                      LaunchedProgram program) {
  return std::make_unique<Launcher>(name, summary, program);
}

}  // namespace cli
