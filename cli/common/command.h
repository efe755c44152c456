// Command: the interface of a subcommand of `isochron`.
#ifndef CLI_COMMON_COMMAND_H_
#define CLI_COMMON_COMMAND_H_

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"

namespace CLI {
class App;
}

namespace cli {

inline constexpr int kExitOk = 0;
inline constexpr int kExitFailed = 1;     // The command ran and reported a failure.
inline constexpr int kExitUsage = 2;      // Bad arguments, or the command could not run.
inline constexpr int kExitNoVerdict = 3;  // The command began a check, and could not finish it.

class Command {
 public:
  virtual ~Command() = default;

  // Registers the subcommand and its flags with `app`, and returns the subcommand's parser.
  virtual CLI::App* Describe(CLI::App* app) = 0;

  // A command that needs no parser runs here instead, and returns the process's exit status.
  // `arguments` are all that follow the program's name.
  virtual std::optional<int> RunUnparsed(const std::vector<std::string>& /*arguments*/) {
    return std::nullopt;
  }

  // Runs the command after its flags are parsed. Returns the process's exit status.
  virtual int Run() = 0;
};

// A program that lacks one of these commands links a launcher (cli/commands/launcher.h) for it.
std::unique_ptr<Command> MakeBackupCommand();
std::unique_ptr<Command> MakeRestoreCommand();
std::unique_ptr<Command> MakeStandbyCommand();
std::unique_ptr<Command> MakeBankCommand();
std::unique_ptr<Command> MakeBenchCommand();
std::unique_ptr<Command> MakeChangesCommand();
std::unique_ptr<Command> MakeCheckCommand();
std::unique_ptr<Command> MakeRepairCommand();
std::unique_ptr<Command> MakeCommitWaitCommand();
std::unique_ptr<Command> MakeDebugCommand();
std::unique_ptr<Command> MakeDemoCommand();
std::unique_ptr<Command> MakeFinalizeCommand();
std::unique_ptr<Command> MakeGenerateCommand();
std::unique_ptr<Command> MakeImportCommand();
std::unique_ptr<Command> MakeInitCommand();
std::unique_ptr<Command> MakeMigrateCommand();
std::unique_ptr<Command> MakePaperCommand();
std::unique_ptr<Command> MakePlaygroundCommand();
std::unique_ptr<Command> MakeRecoverCommand();
std::unique_ptr<Command> MakeScaleCommand();
std::unique_ptr<Command> MakeShardsCommand();
std::unique_ptr<Command> MakeSimCommand();
std::unique_ptr<Command> MakeSqlCommand();
std::unique_ptr<Command> MakeStartCommand();
std::unique_ptr<Command> MakeTpccCommand();
std::unique_ptr<Command> MakeTrueTimeCommand();

// Prints "isochron: <message>" to standard error; returns kExitUsage.
int Refuse(const absl::Status& status);

// Warns on standard error of each of these flags that was given: "FLAG has no effect <when>".
void WarnOfIdleFlags(const CLI::App& command, const std::vector<std::string>& flags,
                     const std::string& when);
// The same for each flag that was given, except those that are `used`.
void WarnOfOtherFlags(const CLI::App& command, std::set<std::string> used, const std::string& when);

}  // namespace cli

#endif  // CLI_COMMON_COMMAND_H_
