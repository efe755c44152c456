// isochron: the one binary. Finds the command, lets it read its flags, runs it.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <vector>

#include "cli/command.h"
#include "runtime/release.h"
#include "sql/types/edit_distance.h"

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

int Main(int argc, char** argv) {
  UseBundledTimeZones();
  CLI::App app("Isochron: an externally consistent, sharded SQL database", "isochron");
  app.require_subcommand(0, 1);
  app.set_version_flag("--version", std::string("isochron ") + runtime::ReleaseNumber());

  std::vector<std::unique_ptr<Command>> commands;
  commands.push_back(MakeDemoCommand());
  commands.push_back(MakeStartCommand());
  commands.push_back(MakeInitCommand());
  commands.push_back(MakeSqlCommand());
  commands.push_back(MakeImportCommand());
  commands.push_back(MakeMigrateCommand());
  commands.push_back(MakeChangesCommand());
  commands.push_back(MakeShardsCommand());
  commands.push_back(MakeBackupCommand());
  commands.push_back(MakeRestoreCommand());
  commands.push_back(MakeStandbyCommand());
  commands.push_back(MakeFinalizeCommand());
  commands.push_back(MakeRecoverCommand());
  commands.push_back(MakeDebugCommand());
  commands.push_back(MakeBankCommand());
  commands.push_back(MakeTpccCommand());
  commands.push_back(MakePaperCommand());
  commands.push_back(MakeCommitWaitCommand());
  commands.push_back(MakeTrueTimeCommand());
  commands.push_back(MakePlaygroundCommand());
  commands.push_back(MakeSimCommand());
  commands.push_back(MakeCheckCommand());
  commands.push_back(MakeRepairCommand());
  commands.push_back(MakeBenchCommand());
  commands.push_back(MakeGenerateCommand());
  std::vector<CLI::App*> parts;
  for (const auto& command : commands) parts.push_back(command->Describe(&app));

  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    if (error.get_exit_code() == 0) return app.exit(error);  // Handles --help and --version.
    if (app.get_subcommands().empty() && argc > 1 && argv[1][0] != '-') {
      const std::string nearest = NearestCommand(parts, argv[1]);
      return Refuse(absl::InvalidArgumentError(
          std::string("there is no command ") + argv[1] +
          (nearest.empty() ? "; see isochron --help" : "; did you mean " + nearest + "?")));
    }
    std::fprintf(stderr, "isochron: %s; see isochron --help\n", error.what());
    return kExitUsage;
  }
  for (size_t i = 0; i < commands.size(); ++i) {
    if (parts[i]->parsed()) return commands[i]->Run();
  }
  return Refuse(absl::InvalidArgumentError("a command is missing; see isochron --help"));
}

}  // namespace
}  // namespace cli

// jemalloc reads its options from this symbol. A node's memory accesses are scattered, so
// transparent huge pages reduce TLB misses where the kernel allows them.
extern "C" {
extern const char* malloc_conf;
const char* malloc_conf = "thp:always";
}

int main(int argc, char** argv) { return cli::Main(argc, argv); }
