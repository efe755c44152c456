// isochron: the one binary. Finds the command, lets it read its flags, runs it.
#include <sys/prctl.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "cli/common/command.h"
#include "runtime/release.h"
#include "sql/types/text/edit_distance.h"

namespace cli {
namespace {

// The tarball includes the time zone database, for systems that have none.
void UseBundledTimeZones() {
  namespace fs = std::filesystem;
  std::error_code error;
  if (fs::exists("/usr/share/zoneinfo/UTC", error)) return;
  const fs::path bundled =
      fs::read_symlink("/proc/self/exe", error).parent_path() / "../share/isochron/zoneinfo";
  if (fs::exists(bundled, error)) setenv("TZDIR", bundled.c_str(), /*replace=*/0);
}

// Returns the command that differs least from `typed`, or "" if none is close.
std::string NearestCommand(const std::vector<CLI::App*>& commands, const std::string& typed) {
  if (typed == "shell" || typed == "psql") return "sql";
  std::string nearest;
  size_t least = 3;
  for (const CLI::App* const command : commands) {
    const size_t distance = sql::EditDistance(typed, command->get_name(), least);
    if (distance >= std::min(least, typed.size())) continue;
    least = distance;
    nearest = command->get_name();
  }
  return nearest;
}

struct CommandGroup {
  const char* title;
  std::vector<std::unique_ptr<Command> (*)()> makers;
};

// The help lists the commands in this order.
std::vector<CommandGroup> CommandGroups() {
  return {{"First steps", {MakeDemoCommand, MakeSqlCommand, MakeShardsCommand}},
          {"Move data", {MakeImportCommand, MakeMigrateCommand, MakeChangesCommand}},
          {"Run a cluster",
           {MakeStartCommand, MakeInitCommand, MakeFinalizeCommand, MakeDebugCommand,
            MakeGenerateCommand}},
          {"Back up and recover",
           {MakeBackupCommand, MakeRestoreCommand, MakeStandbyCommand, MakeRepairCommand,
            MakeRecoverCommand}},
          {"Measure",
           {MakeBankCommand, MakeCommitWaitCommand, MakeTpccCommand, MakeTrueTimeCommand,
            MakePaperCommand, MakeBenchCommand}},
          {"Simulate and check", {MakePlaygroundCommand, MakeSimCommand, MakeCheckCommand}}};
}

// Turns `help COMMAND` and `version` into the flags that they stand for.
std::vector<std::string> WithHelpAsFlag(std::vector<std::string> words) {
  if (words.front() == "version") words.front() = "--version";
  if (words.front() != "help") return words;
  std::erase_if(words, [](const std::string& word) { return word == "help" || word == "version"; });
  words.emplace_back("--help");
  return words;
}

absl::Status CheckCommandName(const std::vector<CLI::App*>& commands, const std::string& typed) {
  const auto is_typed = [&typed](const CLI::App* command) { return command->check_name(typed); };
  if (typed.starts_with('-') || std::ranges::any_of(commands, is_typed)) return absl::OkStatus();
  const std::string nearest = NearestCommand(commands, typed);
  return absl::InvalidArgumentError(
      absl::StrCat("there is no command ", typed,
                   nearest.empty() ? "; see isochron --help" : "; did you mean " + nearest + "?"));
}

// Returns the command as far as it was parsed, such as "isochron standby start".
std::string TypedCommand(const CLI::App& app) {
  const std::vector<CLI::App*> parsed = app.get_subcommands();
  return parsed.empty() ? app.get_name() : app.get_name() + " " + TypedCommand(*parsed.front());
}

int Main(int argc, char** argv) {
  // The demo starts its nodes as /proc/self/exe, which top would show as "exe".
  prctl(PR_SET_NAME, program_invocation_short_name);
  UseBundledTimeZones();
  CLI::App app("Isochron: an externally consistent, sharded SQL database", "isochron");
  app.require_subcommand(0, 1);
  app.set_version_flag("--version", std::string("isochron ") + runtime::ReleaseNumber());
  std::vector<std::unique_ptr<Command>> commands;
  std::vector<CLI::App*> parts;
  for (const CommandGroup& group : CommandGroups()) {
    for (const auto make : group.makers)
      parts.push_back(commands.emplace_back(make())->Describe(&app)->group(group.title));
  }
  // The commands would inherit a footer that is set before them.
  app.footer(
      "isochron help COMMAND lists a command's flags.\n"
      "To begin: isochron demo --processes --experiments --shell");
  if (argc < 2) {
    std::fputs(app.help().c_str(), stderr);
    return kExitUsage;
  }
  std::vector<std::string> words = WithHelpAsFlag({argv + 1, argv + argc});
  if (const absl::Status known = CheckCommandName(parts, words.front()); !known.ok())
    return Refuse(known);
  try {
    std::ranges::reverse(words);  // CLI11 takes them from the back.
    app.parse(words);
  } catch (const CLI::ParseError& error) {
    if (error.get_exit_code() == 0) return app.exit(error);  // Handles --help and --version.
    return Refuse(absl::InvalidArgumentError(
        absl::StrCat(error.what(), "; see ", TypedCommand(app), " --help")));
  }
  for (size_t i = 0; i < commands.size(); ++i) {
    if (parts[i]->parsed()) return commands[i]->Run();
  }
  return Refuse(absl::InvalidArgumentError("a command is missing; see isochron --help"));
}

}  // namespace
}  // namespace cli

// jemalloc reads its options from this symbol. A node's memory accesses are scattered, so
// transparent huge pages reduce TLB misses where the kernel allows them. Without a thread of its
// own, jemalloc returns freed memory only while the thread that has freed it allocates more.
extern "C" {
extern const char* malloc_conf;
const char* malloc_conf = "thp:always,background_thread:true,max_background_threads:1";
}

int main(int argc, char** argv) { return cli::Main(argc, argv); }
