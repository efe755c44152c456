#include "cli/shell_commands.h"

#include <cstdio>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "cli/shell.h"
#include "cli/terminal.h"
#include "cli/timeline_chart.h"
#include "runtime/status_macros.h"

namespace cli {

struct ShellCommands::Command {
  const char* name;
  const char* argument;
  const char* help;
  absl::Status (ShellCommands::*run)(const std::string& argument);
};

const std::vector<ShellCommands::Command>& ShellCommands::All() {
  static const std::vector<Command> commands = {
      {"\\?", "", "this help", &ShellCommands::Help},
      {"\\q", "", "quit", &ShellCommands::Quit},
      {"\\d", "[NAME]", "list tables, or the columns and indexes of one", &ShellCommands::Describe},
      {"\\dt", "", "list tables", &ShellCommands::Tables},
      {"\\du", "", "list roles", &ShellCommands::Roles},
      {"\\timeline", "", "show where the last transaction spent its time",
       &ShellCommands::Timeline},
      {"\\shards", "", "list shards and their replicas", &ShellCommands::Shards},
      {"\\truetime", "", "show each node's clock interval", &ShellCommands::TrueTime},
      {"\\timing", "[on|off]", "show how long each statement took", &ShellCommands::Timing},
      {"\\x", "[on|off]", "expanded display: one line per value", &ShellCommands::Expanded},
      {"\\t", "[on|off]", "rows only", &ShellCommands::OnlyRows},
      {"\\watch", "[SECONDS]", "repeat the last statement until Ctrl-C", &ShellCommands::Watch},
      {"\\i", "FILE", "run a script file", &ShellCommands::Include},
      {"\\c", "ADDRESS", "connect to another node", &ShellCommands::Connect},
      {"\\echo", "TEXT", "print the text", &ShellCommands::Echo},
  };
  return commands;
}

std::vector<std::string> ShellCommands::Names() {
  std::vector<std::string> names;
  for (const Command& command : All()) names.emplace_back(command.name);
  return names;
}

absl::Status ShellCommands::Run(absl::string_view line) {
  const std::pair<std::string, std::string> parts =
      absl::StrSplit(line, absl::MaxSplits(absl::ByAnyChar(" \t"), 1));
  const std::string argument(
      absl::StripAsciiWhitespace(absl::StripSuffix(absl::StripAsciiWhitespace(parts.second), ";")));
  absl::Status done = absl::InvalidArgumentError(
      absl::StrCat("there is no command ", parts.first, "; \\? lists them"));
  for (const Command& command : All()) {
    if (parts.first == command.name) done = (this->*command.run)(argument);
  }
  shell_.Report(done);
  std::fflush(stdout);
  return done;
}

absl::Status ShellCommands::Help(const std::string&) {
  std::printf("Statements end with a semicolon. Shell commands:\n\n");
  for (const Command& command : All()) {
    std::printf("  %-22s %s\n", absl::StrCat(command.name, " ", command.argument).c_str(),
                command.help);
  }
  std::printf("\nCtrl-C cancels the running statement; Tab completes words.\n");
  return absl::OkStatus();
}

absl::Status ShellCommands::Quit(const std::string&) {
  shell_.leaving_ = true;
  return absl::OkStatus();
}

absl::Status ShellCommands::Switch(const std::string& argument, const char* what, bool* value) {
  if (argument.empty()) {
    *value = !*value;
  } else if (argument == "on" || argument == "off") {
    *value = argument == "on";
  } else {
    return absl::InvalidArgumentError(absl::StrCat("expected on or off, not ", argument));
  }
  std::printf("%s is %s.\n", what, *value ? "on" : "off");
  return absl::OkStatus();
}

absl::Status ShellCommands::Timing(const std::string& argument) {
  return Switch(argument, "Timing", &shell_.options_.timing);
}

absl::Status ShellCommands::Expanded(const std::string& argument) {
  TableStyle::Layout& layout = shell_.options_.style.layout;
  bool expanded = layout == TableStyle::Layout::kExpanded;
  RETURN_IF_ERROR(Switch(argument, "Expanded display", &expanded));
  layout = expanded ? TableStyle::Layout::kExpanded : TableStyle::Layout::kAligned;
  return absl::OkStatus();
}

absl::Status ShellCommands::OnlyRows(const std::string& argument) {
  return Switch(argument, "Rows only", &shell_.options_.style.only_rows);
}

absl::Status ShellCommands::Watch(const std::string& argument) {
  double seconds = 2;
  if (!argument.empty() &&
      (!absl::SimpleAtod(argument, &seconds) || seconds <= 0 || seconds > 86400)) {
    return absl::InvalidArgumentError(
        absl::StrCat("the interval must be above 0 and at most 86400 seconds, not ", argument));
  }
  const std::string statement = shell_.last_statement_;
  if (statement.empty()) return absl::FailedPreconditionError("there is no statement to run again");
  while (true) {
    RETURN_IF_ERROR(shell_.Run(statement));
    const auto pause = std::chrono::duration<double>(seconds);
    if (!Pause(std::chrono::duration_cast<runtime::Duration>(pause))) return absl::OkStatus();
  }
}

absl::Status ShellCommands::Include(const std::string& argument) {
  if (argument.empty()) return absl::InvalidArgumentError("\\i needs the name of a file");
  return shell_.RunFile(argument);
}

absl::Status ShellCommands::Connect(const std::string& argument) {
  if (argument.empty())
    return absl::InvalidArgumentError("\\c needs an address, such as 127.0.0.1:5433");
  ASSIGN_OR_RETURN(shell_.client_, SqlClient::Connect(argument));
  shell_.names_known_ = false;
  std::printf("Connected to %s.\n", shell_.client_->address().c_str());
  return absl::OkStatus();
}

absl::Status ShellCommands::Echo(const std::string& argument) {
  std::printf("%s\n", argument.c_str());
  return absl::OkStatus();
}

absl::Status ShellCommands::Tables(const std::string&) {
  return shell_.Run(
      "SELECT table_schema AS \"schema\", table_name AS \"table\" FROM information_schema.tables "
      "WHERE table_schema NOT IN ('pg_catalog', 'information_schema', 'isochron') ORDER BY 1, 2");
}

absl::Status ShellCommands::Roles(const std::string&) {
  return shell_.Run(
      "SELECT rolname AS \"role\", rolcanlogin AS \"can log in\", rolpassword IS NOT NULL AS \"has "
      "a "
      "password\" FROM pg_authid ORDER BY 1");
}

absl::Status ShellCommands::Describe(const std::string& argument) {
  if (argument.empty()) return Tables(argument);
  const std::string name = absl::StrReplaceAll(argument, {{"'", "''"}});
  RETURN_IF_ERROR(shell_.Run(absl::StrCat(
      "SELECT column_name AS \"column\", data_type AS \"type\", is_nullable AS \"nullable\", "
      "column_default AS \"default\" FROM information_schema.columns WHERE table_name = '",
      name, "' ORDER BY ordinal_position")));
  return shell_.Run(
      absl::StrCat("SELECT indexname AS \"index\", indexdef AS \"definition\" FROM pg_indexes "
                   "WHERE tablename = '",
                   name, "' ORDER BY 1"));
}

absl::Status ShellCommands::Timeline(const std::string&) {
  ASSIGN_OR_RETURN(
      const ResultTable table,
      shell_.Ask("SELECT step, began_ms, lasted_ms, detail, beside FROM isochron.timeline "
                 "WHERE lasted_ms >= 0.005"));
  if (table.rows.empty()) {
    // Interactive sessions record timelines by default. A script has to enable them.
    ASSIGN_OR_RETURN(const ResultTable kept, shell_.Ask("SHOW isochron.keep_timeline"));
    std::printf("%s\n", kept.rows.at(0).at(0) == "on"
                            ? "No transaction of this session has written anything yet."
                            : "No timeline is kept: SET isochron.keep_timeline = on, and commit.");
    return absl::OkStatus();
  }
  std::vector<TimelineBar> bars;
  for (const auto& row : table.rows) {
    TimelineBar bar{.step = row.at(0).value_or(""), .detail = row.at(3).value_or("")};
    if (!absl::SimpleAtod(row.at(1).value_or(""), &bar.began_ms)) bar.began_ms = 0;
    if (!absl::SimpleAtod(row.at(2).value_or(""), &bar.lasted_ms)) bar.lasted_ms = 0;
    bar.beside = row.at(4) == "t";
    bar.client = bar.step == "session";
    bars.push_back(std::move(bar));
  }
  for (const std::string& line : DrawTimeline(bars, TerminalWidth()))
    std::printf("%s\n", line.c_str());
  return absl::OkStatus();
}

absl::Status ShellCommands::Shards(const std::string&) {
  return shell_.Run("SELECT * FROM isochron.shards");
}

absl::Status ShellCommands::TrueTime(const std::string&) {
  return shell_.Run("SELECT node, state, earliest, latest, epsilon, source FROM isochron.truetime");
}

}  // namespace cli
