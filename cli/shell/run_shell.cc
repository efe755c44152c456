#include "cli/shell/run_shell.h"

#include <cstdio>
#include <iostream>

#include "cli/common/command.h"
#include "cli/common/terminal.h"
#include "cli/shell/shell.h"
#include "cli/shell/user_programs.h"
#include "runtime/base/status_macros.h"

namespace cli {
namespace {

absl::Status OpenSession(const RunShellOptions& options, ShellSession* session) {
  if (options.single_transaction && session->interactive())
    return absl::InvalidArgumentError("--single-transaction needs a script");
  session->timing = options.timing;
  // Unlike in psql, a script stops at its first error unless it asks to go on.
  RETURN_IF_ERROR(session->variables.Set("ON_ERROR_STOP", session->interactive() ? "off" : "on"));
  for (const std::string& assignment : options.variables) {
    const size_t equals = assignment.find('=');
    if (equals == std::string::npos) {
      session->variables.Unset(assignment);
      continue;
    }
    RETURN_IF_ERROR(
        session->variables.Set(assignment.substr(0, equals), assignment.substr(equals + 1)));
  }
  for (const std::string& option : options.print_options)
    RETURN_IF_ERROR(session->print.Assign(option));
  RETURN_IF_ERROR(session->Connect(options.targets));
  return session->output.Redirect(options.output);
}

absl::Status RunScripts(const RunShellOptions& options, ShellSession* session) {
  Shell shell(session);
  if (options.scripts.empty()) return shell.RunScript(&std::cin);
  absl::Status error;
  for (const ShellScript& script : options.scripts) {
    error.Update(script.is_file ? shell.RunFile(script.text) : shell.RunText(script.text));
    if (!error.ok() && session->variables.IsOn("ON_ERROR_STOP")) break;
  }
  return error;
}

// Prints the error that it returns.
absl::Status RunInOneTransaction(const RunShellOptions& options, ShellSession* session) {
  absl::Status done = session->client().Run("BEGIN", {});
  // After an error, the end of the connection rolls the transaction back.
  if (done.ok()) RETURN_IF_ERROR(RunScripts(options, session));
  if (done.ok()) done = session->client().Run("COMMIT", {});
  session->Report(done);
  return done;
}

}  // namespace

int RunShell(const RunShellOptions& options) {
  ShellSession session(options.scripts.empty() && IsTerminal());
  absl::Status done = OpenSession(options, &session);
  if (!done.ok()) return Refuse(done);
  if (session.interactive()) {
    session.Tell("\nIsochron SQL at " + session.client().address() +
                 ". \\? for help, \\q to leave.\n");
    Shell(&session).Converse(ExpandHome("~/.isochron_history"));
  } else {
    done = (options.single_transaction ? RunInOneTransaction : RunScripts)(options, &session);
  }
  const absl::Status closed = session.output.Close();
  session.Report(closed);
  return done.ok() && closed.ok() ? kExitOk : kExitFailed;
}

}  // namespace cli
