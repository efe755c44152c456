#include "cli/shell/shell_commands.h"

#include <cstdio>
#include <fstream>
#include <iostream>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "cli/demo/demo_control.h"
#include "cli/shell/shell.h"
#include "cli/shell/user_programs.h"
#include "cli/terminal/terminal.h"
#include "cli/terminal/timeline_chart.h"
#include "runtime/status_macros.h"

namespace cli {

namespace {

std::string ListRelations(absl::string_view kinds, absl::string_view title) {
  return absl::StrCat(
      "SELECT nspname AS schema, relname AS \"", title,
      "\" FROM pg_class JOIN pg_namespace n ON n.oid = relnamespace WHERE relkind IN (", kinds,
      ") AND nspname NOT IN ('pg_catalog', 'information_schema', 'isochron') ORDER BY 1, 2");
}

// Removes one word from `text`. Quotes and parentheses keep a word together.
absl::string_view TakeArgumentWord(absl::string_view* text) {
  *text = absl::StripLeadingAsciiWhitespace(*text);
  size_t end = 0;
  int depth = 0;
  for (char quote = 0; end < text->size();) {
    const char c = (*text)[end];
    if (quote == 0 && depth == 0 && end > 0 &&
        (absl::ascii_isspace(c) || c == '(' || (*text)[end - 1] == ')'))
      break;
    ++end;
    if (quote != 0) {
      if (c == quote) quote = 0;
    } else if (c == '\'' || c == '"') {
      quote = c;
    } else {
      depth += static_cast<int>(c == '(') - static_cast<int>(c == ')');
    }
  }
  const absl::string_view word = text->substr(0, end);
  text->remove_prefix(end);
  return word;
}

std::string UnquotedPath(absl::string_view word) {
  if (word.size() < 2 || word.front() != '\'' || word.back() != '\'') return std::string(word);
  return absl::StrReplaceAll(word.substr(1, word.size() - 2), {{"''", "'"}});
}

}  // namespace

struct ShellCommands::Command {
  const char* name;
  const char* argument;
  const char* help;
  absl::Status (ShellCommands::*run)(const std::string& argument);
  std::string query = {};  // What a command without `run` shows.
};

const std::vector<ShellCommands::Command>& ShellCommands::All() {
  static const std::vector<Command> commands = {
      {"\\?", "", "this help", &ShellCommands::Help},
      {"\\q", "", "quit", &ShellCommands::Quit},
      {"\\d", "[NAME]", "list tables, or the columns and indexes of one", &ShellCommands::Describe},
      {"\\dt", "", "list tables", nullptr, ListRelations("'r'", "table")},
      {"\\dv", "", "list views", nullptr, ListRelations("'v', 'm'", "view")},
      {"\\di", "", "list indexes", nullptr, ListRelations("'i'", "index")},
      {"\\ds", "", "list sequences", nullptr, ListRelations("'S'", "sequence")},
      {"\\dn", "", "list schemas", nullptr,
       "SELECT nspname AS schema FROM pg_namespace ORDER BY 1"},
      {"\\l", "", "list databases", nullptr,
       "SELECT datname AS database FROM pg_database ORDER BY 1"},
      {"\\du", "", "list roles", nullptr,
       "SELECT rolname AS \"role\", rolcanlogin AS \"can log in\", rolpassword IS NOT NULL AS "
       "\"has a password\" FROM pg_authid ORDER BY 1"},
      {"\\timeline", "", "show where the last transaction spent its time",
       &ShellCommands::Timeline},
      {"\\shards", "", "list shards and their replicas", nullptr,
       "SELECT shard, start_key, end_key, tables, nodes, leader, bytes, round(requests) AS "
       "requests, not_split FROM isochron.shards"},
      {"\\truetime", "", "show each node's clock interval", nullptr,
       "SELECT node, state, earliest, latest, epsilon, source FROM isochron.truetime"},
      {"\\demo", "[COMMAND]", "kill, restart, add or cut off nodes; change their clocks",
       &ShellCommands::Demo},
      {"\\timing", "[on|off]", "show how long each statement took", &ShellCommands::Timing},
      {"\\x", "[on|off|auto]", "expanded display: one line per value", &ShellCommands::Expanded},
      {"\\t", "[on|off]", "rows only", &ShellCommands::OnlyRows},
      {"\\pager", "[on|off]", "show long results in $PAGER", &ShellCommands::Pager},
      {"\\g", "[FILE]", "run the unfinished or the last statement", &ShellCommands::Go},
      {"\\gx", "[FILE]", "as \\g, with expanded display", &ShellCommands::GoExpanded},
      {"\\e", "", "edit the unfinished or the last statement in $EDITOR", &ShellCommands::Edit},
      {"\\r", "", "drop the unfinished statement", &ShellCommands::Reset},
      {"\\o", "[FILE]", "send results to a file, or to the terminal again", &ShellCommands::Output},
      {"\\copy", "...", "COPY from or to a file on this machine", &ShellCommands::Copy},
      {"\\watch", "[SECONDS]", "repeat the last statement until Ctrl-C", &ShellCommands::Watch},
      {"\\i", "FILE", "run a script file", &ShellCommands::Include},
      {"\\c", "DATABASE|ADDRESS", "connect to another database or node", &ShellCommands::Connect},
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
    if (parts.first != command.name) continue;
    done = command.run != nullptr ? (this->*command.run)(argument) : shell_.Run(command.query);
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
  if (argument == "auto") {
    layout = TableStyle::Layout::kAuto;
    std::printf("Expanded display is used for wide results.\n");
    return absl::OkStatus();
  }
  bool expanded = layout == TableStyle::Layout::kExpanded;
  RETURN_IF_ERROR(Switch(argument, "Expanded display", &expanded));
  layout = expanded ? TableStyle::Layout::kExpanded : TableStyle::Layout::kAligned;
  return absl::OkStatus();
}

absl::Status ShellCommands::OnlyRows(const std::string& argument) {
  return Switch(argument, "Rows only", &shell_.options_.style.only_rows);
}

absl::Status ShellCommands::Pager(const std::string& argument) {
  return Switch(argument, "The pager", &shell_.options_.pager);
}

absl::Status ShellCommands::Go(const std::string& argument) {
  if (!shell_.splitter_.empty()) shell_.last_statement_ = shell_.splitter_.Take();
  const std::string statement = shell_.last_statement_;
  if (statement.empty()) return absl::FailedPreconditionError("there is no statement to run again");
  if (argument.empty()) return shell_.Run(statement);
  ShellOutput file;
  RETURN_IF_ERROR(file.Redirect(UnquotedPath(argument)));
  return shell_.Run(statement, {.copy_from = nullptr, .output = &file});
}

absl::Status ShellCommands::GoExpanded(const std::string& argument) {
  const auto layout = std::exchange(shell_.options_.style.layout, TableStyle::Layout::kExpanded);
  absl::Status done = Go(argument);
  shell_.options_.style.layout = layout;
  return done;
}

absl::Status ShellCommands::Edit(const std::string& argument) {
  if (!argument.empty()) return absl::InvalidArgumentError("\\e takes no argument");
  const std::string before =
      shell_.splitter_.empty() ? shell_.last_statement_ : shell_.splitter_.text();
  ASSIGN_OR_RETURN(const std::string edited, EditInEditor(before));
  // Leaving the editor without a change must not repeat a write.
  if (absl::StripAsciiWhitespace(edited) == absl::StripAsciiWhitespace(before))
    return absl::OkStatus();
  shell_.splitter_.Take();
  absl::Status error;
  for (const absl::string_view line : absl::StrSplit(edited, '\n')) {
    if (!shell_.TakeLine(std::string(line), &error)) break;
  }
  return error;
}

absl::Status ShellCommands::Reset(const std::string&) {
  shell_.splitter_.Take();
  return absl::OkStatus();
}

absl::Status ShellCommands::Output(const std::string& argument) {
  return shell_.output_.Redirect(UnquotedPath(argument));
}

absl::Status ShellCommands::Copy(const std::string& argument) {
  absl::string_view options = argument;
  std::string direction;
  while (!options.empty() && direction != "from" && direction != "to")
    direction = absl::AsciiStrToLower(TakeArgumentWord(&options));
  const std::string head = argument.substr(0, argument.size() - options.size());
  const absl::string_view file = TakeArgumentWord(&options);
  if (file.empty() || absl::EqualsIgnoreCase(file, "program")) {
    return absl::InvalidArgumentError(
        "write \\copy TABLE FROM FILE [OPTIONS], or \\copy TABLE TO FILE [OPTIONS]");
  }
  const char* const stream = direction == "from" ? "STDIN" : "STDOUT";
  const std::string statement = absl::StrCat("COPY ", head, " ", stream, options);
  if (absl::EqualsIgnoreCase(file, stream)) return shell_.Run(statement);
  if (direction == "to") {
    ShellOutput output;
    RETURN_IF_ERROR(output.Redirect(UnquotedPath(file)));
    return shell_.Run(statement, {.copy_from = nullptr, .output = &output});
  }
  std::ifstream input(UnquotedPath(file), std::ios::binary);
  if (!input) return absl::NotFoundError(absl::StrCat("cannot read ", file));
  return shell_.Run(statement, {.copy_from = &input, .output = nullptr});
}

absl::Status ShellCommands::Watch(const std::string& argument) {
  double seconds = 2;
  if (!argument.empty() &&
      (!absl::SimpleAtod(argument, &seconds) || seconds <= 0 || seconds > 86400)) {
    return absl::InvalidArgumentError(
        absl::StrCat("the interval must be above 0 and at most 86400 seconds, not ", argument));
  }
  const auto pause =
      std::chrono::duration_cast<runtime::Duration>(std::chrono::duration<double>(seconds));
  const bool pager = std::exchange(shell_.options_.pager, false);
  absl::Status done = Go("");
  while (done.ok() && Pause(pause)) done = Go("");
  shell_.options_.pager = pager;
  return done;
}

absl::Status ShellCommands::Include(const std::string& argument) {
  if (argument.empty()) return absl::InvalidArgumentError("\\i needs the name of a file");
  return shell_.RunFile(UnquotedPath(argument));
}

absl::Status ShellCommands::Connect(const std::string& argument) {
  if (argument.empty())
    return absl::InvalidArgumentError("\\c needs a database, or an address such as 127.0.0.1:5433");
  const absl::StatusOr<ResultTable> database =
      absl::StrContains(argument, ':')
          ? ResultTable()
          : shell_.Ask("SELECT 1 FROM pg_database WHERE datname = " + QuotedText(argument));
  ASSIGN_OR_RETURN(shell_.client_, database.ok() && !database->rows.empty()
                                       ? shell_.client_->ConnectToDatabase(argument)
                                       : SqlClient::Connect(argument));
  if (shell_.options_.interactive)
    shell_.Ask("SET isochron.keep_timeline = on").status().IgnoreError();
  shell_.names_known_ = false;
  std::printf("Connected to %s.\n", shell_.client_->address().c_str());
  return absl::OkStatus();
}

absl::Status ShellCommands::Echo(const std::string& argument) {
  std::printf("%s\n", argument.c_str());
  return absl::OkStatus();
}

absl::Status ShellCommands::Describe(const std::string& argument) {
  if (argument.empty()) return Run("\\dt");
  // The argument is an SQL name, or else the exact name of a relation in any schema.
  ASSIGN_OR_RETURN(const ResultTable found,
                   shell_.client_->Ask(absl::StrCat(
                       "SELECT c.oid, quote_literal(nspname), quote_literal(relname) FROM pg_class "
                       "c JOIN pg_namespace n ON n.oid = relnamespace WHERE ",
                       QuotedText(argument),
                       " IN (relname::text, c.oid::regclass::text, nspname || '.' || relname) "
                       "ORDER BY pg_table_is_visible(c.oid) DESC")));
  if (found.rows.empty())
    return absl::NotFoundError(
        absl::StrCat("there is no relation ", argument, "; \\dt lists the tables"));
  const auto& row = found.rows[0];
  const std::string name = absl::StrCat("(", row[1].value_or(""), ", ", row[2].value_or(""), ")");
  RETURN_IF_ERROR(
      shell_.Run(absl::StrCat("SELECT column_name AS \"column\", data_type AS \"type\", "
                              "is_nullable AS \"nullable\", column_default AS \"default\" FROM "
                              "information_schema.columns WHERE (table_schema, table_name) = ",
                              name, " ORDER BY ordinal_position")));
  RETURN_IF_ERROR(
      shell_.Run(absl::StrCat("SELECT indexname AS \"index\", indexdef AS \"definition\" FROM "
                              "pg_indexes WHERE (schemaname, tablename) = ",
                              name, " ORDER BY 1")));
  ASSIGN_OR_RETURN(ResultTable constraints,
                   shell_.client_->Ask(absl::StrCat(
                       "SELECT conname AS \"constraint\", pg_get_constraintdef(oid) AS definition "
                       "FROM pg_constraint WHERE contype IN ('c', 'f') AND conrelid = ",
                       row[0].value_or(""), " ORDER BY 1")));
  if (!constraints.rows.empty())
    shell_.Print({.table = std::move(constraints), .tag = ""}, &shell_.output_);
  return shell_.output_.Flush();
}

absl::Status ShellCommands::Demo(const std::string& argument) {
  ASSIGN_OR_RETURN(const std::string reply, RunDemoCommand(shell_.client_.get(), argument));
  std::fputs(reply.c_str(), stdout);
  return absl::OkStatus();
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

}  // namespace cli
