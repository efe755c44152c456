#include "cli/shell/run_shell.h"

#include <cstdio>
#include <cstdlib>
#include <iostream>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/command.h"
#include "cli/terminal/terminal.h"

namespace cli {
namespace {

std::string HistoryFile() {
  const char* const home = std::getenv("HOME");
  return home == nullptr ? "" : absl::StrCat(home, "/.isochron_history");
}

absl::Status RunAll(const RunShellOptions& options, Shell* shell) {
  absl::Status error;
  const auto run = [&](const std::vector<std::string>& all, auto how) {
    for (const std::string& one : all) {
      if (error.ok() || options.shell.keep_going) error.Update((shell->*how)(one));
    }
  };
  run(options.commands, &Shell::RunText);
  run(options.files, &Shell::RunFile);
  if (options.commands.empty() && options.files.empty()) error = shell->RunScript(&std::cin);
  return error;
}

}  // namespace

int RunShell(RunShellOptions options) {
  options.shell.interactive = options.commands.empty() && options.files.empty() && IsTerminal();
  absl::StatusOr<std::unique_ptr<SqlClient>> client =
      SqlClient::Connect(options.address, options.database);
  if (!client.ok()) return Refuse(client.status());
  const std::string address = (*client)->address();
  Shell shell(*std::move(client), options.shell);
  if (!options.shell.interactive) return RunAll(options, &shell).ok() ? kExitOk : kExitFailed;
  std::printf("\nIsochron SQL at %s. \\? for help, \\q to leave.\n\n", address.c_str());
  shell.Converse(HistoryFile());
  return kExitOk;
}

}  // namespace cli
