#include "cli/shell/shell_commands.h"

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "cli/common/printable.h"
#include "cli/common/terminal.h"
#include "cli/shell/command_arguments.h"
#include "cli/shell/describe.h"
#include "cli/shell/sql_help.h"
#include "cli/shell/user_programs.h"
#include "cli/terminal/keyboard.h"
#include "runtime/base/status_macros.h"

namespace cli {
namespace {

// The commands of psql that this shell lacks, besides those that start with \d.
constexpr absl::string_view kOnlyInPsql =
    " \\copyright \\crosstabview \\ef \\ev \\H \\html \\lo_export \\lo_import \\lo_list "
    "\\lo_unlink \\s \\sf+ \\T ";

bool IsListed(absl::string_view names, absl::string_view name) {
  return absl::StrContains(absl::StrCat(" ", names, " "), absl::StrCat(" ", name, " "));
}

}  // namespace

struct ShellCommands::Command {
  enum class Takes : uint8_t {
    kWords,   // At most `most` of them. A final semicolon is dropped.
    kValues,  // As kWords, but a semicolon stays.
    kTarget,  // Words that name a file, or | and a program.
    kLine,    // The rest of the line as it is.
  };
  static constexpr size_t kAny = 1000;

  const char* names;  // Separated by spaces.
  const char* usage;  // An argument outside brackets is required.
  const char* help;
  absl::Status (ShellCommands::*run)();
  size_t most = 0;
  Takes takes = Takes::kWords;
};

const std::vector<ShellCommands::Command>& ShellCommands::All() {
  using C = ShellCommands;
  using enum Command::Takes;
  constexpr size_t kAny = Command::kAny;
  // clang-format off
  static const std::vector<Command> commands = {
    {"\\?", "", "this help", &C::Help},
    {"\\h \\help", "[STATEMENT]", "the syntax of SQL statements", &C::SqlHelp, 1, kLine},
    {"\\q \\quit", "", "quit", &C::Quit},
    {"\\d", "[PATTERN]", "list relations, or describe those that match", &C::Describe, 1},
    {"\\dt \\dv \\dm", "[PATTERN]", "list tables, views, materialized views", &C::Describe, 1},
    {"\\di \\ds \\dn", "[PATTERN]", "list indexes, sequences, schemas", &C::Describe, 1},
    {"\\df \\dT \\dD", "[PATTERN]", "list functions, types, domains", &C::Describe, 1},
    {"\\l \\du \\dx", "[PATTERN]", "list databases, roles, extensions", &C::Describe, 1},
    {"\\dp \\z", "[PATTERN]", "list the privileges of relations", &C::Describe, 1},
    {"\\dconfig", "[PATTERN]", "list changed settings, or those that match", &C::Describe, 1},
    {"\\sv \\sf", "NAME", "show the definition of a view, a function", &C::ShowDefinition, kAny},
    {"\\timeline \\timeline+", "", "show the last commit in its main steps, or all", &C::Timeline},
    {"\\shards", "", "show the shards, their keys and their replicas", &C::Shards},
    {"\\truetime", "", "show each node's clock interval", &C::TrueTime},
    {"\\demo", "[COMMAND]", "kill, restart, add or cut off nodes; change clocks", &C::Demo, kAny},
    {"\\g \\gx", "[FILE]", "run the statement; \\gx expands it", &C::Go, kAny, kTarget},
    {"\\gset", "[PREFIX]", "run it, and store its row in variables", &C::GoSet, 1},
    {"\\gexec", "", "run it, and then each value of its result", &C::GoExecute},
    {"\\gdesc", "", "show its result's columns without running it", &C::GoDescribe},
    {"\\watch", "[SECONDS]", "repeat it until Ctrl-C", &C::Watch, 1},
    {"\\e \\edit", "[FILE]", "edit it, or a script, in $EDITOR", &C::Edit, 1},
    {"\\p \\print", "", "show it", &C::ShowStatement},
    {"\\w \\write", "FILE", "write it to a file", &C::WriteStatement, kAny, kTarget},
    {"\\r \\reset", "", "drop the unfinished statement", &C::Reset},
    {"\\errverbose", "", "show the last error with its SQLSTATE", &C::ExplainError},
    {"\\copy", "...", "COPY from or to a file on this machine", &C::Copy, 1, kLine},
    {"\\o \\out", "[FILE]", "send results to a file, FILE.xlsx or |PROGRAM", &C::Output, kAny,
     kTarget},
    {"\\pset", "[NAME [VALUE]]", "list or set print options, such as null", &C::PrintSet, 2,
     kValues},
    {"\\x \\t \\pager", "[on|off]", "expanded display; rows only; the pager", &C::PrintSet, 1},
    {"\\f \\C", "[TEXT]", "the unaligned separator; the title", &C::PrintSet, 1, kValues},
    {"\\a", "", "switch between aligned and unaligned output", &C::Align},
    {"\\timing", "[on|off]", "show how long each statement took", &C::Timing, 1},
    {"\\echo \\qecho \\warn", "[TEXT]", "print to the screen, the results or standard error",
     &C::Echo, kAny, kValues},
    {"\\set", "[NAME [VALUE]]", "list variables, or set one for :NAME", &C::Set, kAny, kValues},
    {"\\unset", "NAME", "remove a variable", &C::Unset, 1},
    {"\\prompt", "[TEXT] NAME", "ask for a variable's value", &C::Prompt, 2},
    {"\\i \\include", "FILE", "run a script", &C::Include, kAny},
    {"\\ir \\include_relative", "FILE", "run a script beside this script", &C::Include, kAny},
    {"\\if \\elif", "VALUE", "run the next lines if the value is true", &C::Branch, 1},
    {"\\else \\endif", "", "start the last branch; end the block", &C::Branch},
    {"\\restrict \\unrestrict", "KEY", "refuse commands in between, as in dumps", &C::Restrict, 1},
    {"\\c \\connect", "[DB [USER [HOST [PORT]]]]", "connect; DB may be an address", &C::Connect, 4},
    {"\\conninfo", "", "describe the connection", &C::ConnectionInfo},
    {"\\password", "[ROLE]", "change a password without showing it", &C::Password, 1},
    {"\\encoding", "[NAME]", "show or set the client's encoding", &C::Encoding, 1},
    {"\\!", "[COMMAND]", "run a program, or the system's shell", &C::System, 1, kLine},
    {"\\cd", "[DIRECTORY]", "change the working directory", &C::Directory, 1},
    {"\\getenv", "NAME FROM", "copy an environment variable", &C::GetEnv, 2},
    {"\\setenv", "NAME [VALUE]", "set or remove an environment variable", &C::SetEnv, 2, kValues},
  };
  // clang-format on
  return commands;
}

std::vector<std::string> ShellCommands::Names() {
  std::vector<std::string> names;
  for (const Command& command : All()) {
    for (const absl::string_view name : absl::StrSplit(command.names, ' '))
      names.emplace_back(name);
  }
  return names;
}

absl::StatusOr<const ShellCommands::Command*> ShellCommands::Find() const {
  if (shell_.restricted_by_ && name_ != "\\unrestrict")
    return absl::FailedPreconditionError("after \\restrict, only \\unrestrict is allowed");
  for (const Command& command : All()) {
    if (IsListed(command.names, IsDescribeCommand(name_) ? "\\d" : name_)) return &command;
  }
  const bool in_psql =
      IsListed(kOnlyInPsql, name_) || (name_.starts_with("\\d") && name_.size() < 7);
  if (in_psql) {
    return sql::SqlError({.sqlstate = sql::sqlstate::kFeatureNotSupported,
                          .message = absl::StrCat("this shell has no command ", name_),
                          .hint = "\\? lists its commands. psql can connect to Isochron too."});
  }
  return absl::InvalidArgumentError(
      absl::StrCat("there is no command ", name_, "; \\? lists them"));
}

absl::Status ShellCommands::ReadArguments(const Command& command, absl::string_view* line) {
  using enum Command::Takes;
  const bool evaluates = command.run == &ShellCommands::Branch && name_ == "\\elif"
                             ? source_.branches.undecided()
                             : source_.branches.active();
  const absl::string_view whole = absl::StripAsciiWhitespace(*line);
  absl::StatusOr<std::vector<std::string>> words = std::vector<std::string>();
  if (command.takes != kLine)
    words =
        TakeArguments(line, evaluates ? &session_.variables : nullptr, command.takes == kTarget);
  // An apostrophe in a message is no error.
  if (command.takes == kLine || (command.run == &ShellCommands::Echo && !words.ok())) {
    words = std::vector<std::string>(whole.empty() ? 0 : 1, std::string(whole));
    *line = "";
  }
  if (!evaluates) return absl::OkStatus();
  ASSIGN_OR_RETURN(arguments_, std::move(words));
  if ((command.takes == kWords || command.takes == kTarget) && !arguments_.empty() &&
      arguments_.back().ends_with(';')) {
    arguments_.back().pop_back();
    if (arguments_.back().empty()) arguments_.pop_back();
  }
  const absl::string_view usage = command.usage;
  const bool required = !usage.empty() && !(usage.front() == '[' && usage.back() == ']');
  if (arguments_.size() <= command.most && !(required && arguments_.empty()))
    return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat(name_, " takes ", usage.empty() ? "no argument" : usage));
}

absl::Status ShellCommands::Run(absl::string_view* line) {
  const size_t end = std::min(line->find_first_of(" \t\r\n\\", 1), line->size());
  name_ = std::string(absl::StripSuffix(line->substr(0, end), ";"));
  line->remove_prefix(end);
  const absl::StatusOr<const Command*> command = Find();
  if (!command.ok() && !source_.branches.active()) {
    *line = "";
    return absl::OkStatus();
  }
  RETURN_IF_ERROR(command.status());
  absl::Status done = ReadArguments(**command, line);
  // An \if with a bad condition still opens a block.
  if ((*command)->run == &ShellCommands::Branch || (done.ok() && source_.branches.active()))
    done.Update((this->*(*command)->run)());
  return done;
}

std::optional<std::string> ShellCommands::Argument(size_t index) const {
  return index < arguments_.size() ? std::optional(arguments_[index]) : std::nullopt;
}

std::string ShellCommands::Joined(size_t first) const {
  return absl::StrJoin(arguments_.begin() + static_cast<ptrdiff_t>(first), arguments_.end(), " ");
}

// --- Statements ---

std::string ShellCommands::CurrentStatement() const {
  return source_.splitter.empty() ? session_.last_statement() : source_.splitter.buffer().text;
}

absl::StatusOr<std::string> ShellCommands::TakeStatement() {
  std::string statement(absl::StripAsciiWhitespace(CurrentStatement()));
  source_.splitter.Take();
  if (statement.empty()) return absl::FailedPreconditionError("there is no statement to run again");
  return statement;
}

absl::Status ShellCommands::RunInto(const std::string& statement, const std::string& path,
                                    Redirection redirection) {
  ShellOutput output;
  RETURN_IF_ERROR(output.Redirect(path));
  redirection.output = &output;
  absl::Status done = session_.Run(statement, redirection);
  done.Update(output.Close());
  return done;
}

absl::StatusOr<std::optional<ResultTable>> ShellCommands::RunForRows() {
  ASSIGN_OR_RETURN(const std::string statement, TakeStatement());
  std::optional<ResultTable> rows;
  RETURN_IF_ERROR(session_.Run(statement, {.script = source_.script, .rows = &rows}));
  return rows;
}

absl::Status ShellCommands::Go() {
  ASSIGN_OR_RETURN(const std::string statement, TakeStatement());
  PrintOptions print = session_.print;
  // Print options for this run come first, in parentheses.
  size_t used = 0;
  for (bool open = Joined().starts_with('('); open; ++used) {
    if (used == arguments_.size()) return absl::InvalidArgumentError("a ) is missing");
    absl::string_view option = absl::StripPrefix(arguments_[used], "(");
    open = !absl::ConsumeSuffix(&option, ")");
    if (!option.empty()) RETURN_IF_ERROR(print.Assign(std::string(option)));
  }
  if (name_ == "\\gx") print.style.expanded = TableStyle::Expanded::kOn;
  const Redirection redirection{.script = source_.script, .print = &print};
  return used == arguments_.size() ? session_.Run(statement, redirection)
                                   : RunInto(statement, Joined(used), redirection);
}

absl::Status ShellCommands::GoSet() {
  ASSIGN_OR_RETURN(const std::optional<ResultTable> table, RunForRows());
  if (!table) return absl::OkStatus();
  if (table->rows.size() != 1) {
    return absl::InvalidArgumentError(table->rows.empty()
                                          ? "no rows returned for \\gset"
                                          : "more than one row returned for \\gset");
  }
  for (size_t i = 0; i < table->columns.size(); ++i) {
    const std::string name = Joined() + table->columns[i].name;
    if (Variables::IsControl(name))
      return absl::InvalidArgumentError("\\gset cannot set the control variable " + name);
    RETURN_IF_ERROR(session_.variables.Set(name, table->rows[0][i].value_or("")));
    if (!table->rows[0][i]) session_.variables.Unset(name);
  }
  return absl::OkStatus();
}

absl::Status ShellCommands::GoExecute() {
  ASSIGN_OR_RETURN(const std::optional<ResultTable> table, RunForRows());
  if (!table) return absl::OkStatus();
  const std::string generator = session_.last_statement();
  absl::Status done;
  bool stops = false;
  for (const auto& row : table->rows) {
    for (const std::optional<std::string>& statement : row) {
      if (!statement || stops) continue;
      const absl::Status ran = session_.Run(*statement, {.script = source_.script});
      if (!ran.ok()) done = ran;
      stops = !ran.ok() && (session_.variables.IsOn("ON_ERROR_STOP") || SqlClient::interrupted() ||
                            sql::HasState(ran, "08006"));
    }
  }
  session_.set_last_statement(generator);
  return done;
}

absl::Status ShellCommands::GoDescribe() {
  ASSIGN_OR_RETURN(const std::string statement, TakeStatement());
  session_.set_last_statement(statement);
  ASSIGN_OR_RETURN(const ResultTable columns, session_.client().Describe(statement));
  return columns.rows.empty() ? session_.Page("The statement returns no columns.\n")
                              : session_.Print(columns);
}

absl::Status ShellCommands::Watch() {
  double seconds = 2;
  if (!absl::SimpleAtod(Argument(0).value_or("2"), &seconds) ||
      !(seconds > 0 && seconds <= 86400)) {
    return absl::InvalidArgumentError(
        absl::StrCat("the interval must be above 0 and at most 86400 seconds, not ", Joined()));
  }
  const auto pause =
      std::chrono::duration_cast<runtime::Duration>(std::chrono::duration<double>(seconds));
  ASSIGN_OR_RETURN(const std::string statement, TakeStatement());
  const PrintOptions print{.style = session_.print.style, .pager = PrintOptions::Pager::kOff};
  do {
    RETURN_IF_ERROR(session_.Run(statement, {.print = &print}));
  } while (Pause(pause));
  return absl::OkStatus();
}

absl::Status ShellCommands::Edit() {
  const std::string path = ExpandHome(Joined());
  const std::string before = path.empty() ? CurrentStatement() : ContentsOf(path);
  ASSIGN_OR_RETURN(const std::string saved, path.empty() ? EditInEditor(before) : EditFile(path));
  const std::string edited(absl::StripAsciiWhitespace(saved));
  // Leaving the editor without a change must not repeat a write.
  if (edited == absl::StripAsciiWhitespace(before)) return absl::OkStatus();
  source_.splitter.Take();
  const std::vector<std::string> lines = absl::StrSplit(edited, '\n');
  source_.waiting.insert(source_.waiting.begin(), lines.begin(), lines.end());
  if (source_.script == nullptr) {
    shell_.editor_->EndEntry();
    shell_.editor_->Remember(edited);
  }
  return absl::OkStatus();
}

absl::Status ShellCommands::ShowStatement() {
  const std::string statement = CurrentStatement();
  std::printf("%s\n", statement.empty() ? "Query buffer is empty." : Printable(statement).c_str());
  return absl::OkStatus();
}

absl::Status ShellCommands::WriteStatement() {
  ShellOutput file;
  RETURN_IF_ERROR(file.Redirect(Joined()));
  file.Write(CurrentStatement() + "\n");
  return file.Close();
}

absl::Status ShellCommands::Reset() {
  source_.splitter.Take();
  return absl::OkStatus();
}

absl::Status ShellCommands::Copy() {
  ASSIGN_OR_RETURN(const CopyCommand copy, ParseCopyCommand(absl::StripSuffix(Joined(), ";")));
  if (copy.file.empty() && !copy.own_stream)
    return session_.Run(copy.statement, {.script = source_.script});
  if (ShellOutput::IsWorkbook(copy.file) && !copy.from)
    return absl::InvalidArgumentError("\\copy writes text; for a workbook, use TABLE t \\g FILE");
  // Here a leading | is part of a file's name.
  if (!copy.from || copy.own_stream)
    return RunInto(copy.statement, (copy.file.starts_with('|') ? "./" : "") + copy.file, {});
  std::ifstream input(ExpandHome(copy.file), std::ios::binary);
  if (!input) return absl::NotFoundError(absl::StrCat("cannot read ", copy.file));
  return session_.Run(copy.statement, {.copy_from = &input});
}

// --- Output ---

absl::Status ShellCommands::SetPrintOption(const std::string& name,
                                           const std::optional<std::string>& value) {
  ASSIGN_OR_RETURN(const std::string state, session_.print.Set(name, value));
  session_.Tell(state);
  return absl::OkStatus();
}

absl::Status ShellCommands::PrintSet() {
  if (name_ != "\\pset")
    return SetPrintOption(name_ == "\\f" ? "fieldsep" : name_.substr(1), Argument(0));
  if (!arguments_.empty()) return SetPrintOption(arguments_[0], Argument(1));
  std::fputs(session_.print.List().c_str(), stdout);
  return absl::OkStatus();
}

absl::Status ShellCommands::Align() {
  const bool aligned = session_.print.style.layout == TableStyle::Layout::kAligned;
  return SetPrintOption("format", aligned ? "unaligned" : "aligned");
}

absl::Status ShellCommands::Timing() {
  ASSIGN_OR_RETURN(session_.timing,
                   arguments_.empty() ? !session_.timing : ParseSwitch(Joined(), name_));
  session_.Tell(session_.timing ? "Timing is on." : "Timing is off.");
  return absl::OkStatus();
}

absl::Status ShellCommands::Output() { return session_.output.Redirect(Joined()); }

absl::Status ShellCommands::Echo() {
  const std::string text = Argument(0) == "-n" ? Joined(1) : Joined() + "\n";
  if (name_ == "\\qecho") {
    session_.output.Write(text);
    return session_.output.Flush();
  }
  std::fputs(ForStandardOutput(text).c_str(), name_ == "\\warn" ? stderr : stdout);
  return absl::OkStatus();
}

// --- Variables and scripts ---

absl::Status ShellCommands::Set() {
  if (!arguments_.empty()) {
    return session_.variables.Set(arguments_[0],
                                  absl::StrJoin(arguments_.begin() + 1, arguments_.end(), ""));
  }
  for (const auto& [name, value] : session_.variables.all())
    std::printf("%s = '%s'\n", name.c_str(), ForStandardOutput(value).c_str());
  return absl::OkStatus();
}

absl::Status ShellCommands::Unset() {
  session_.variables.Unset(arguments_[0]);
  return absl::OkStatus();
}

absl::Status ShellCommands::Prompt() {
  ASSIGN_OR_RETURN(const std::optional<std::string> line,
                   AskLine(arguments_.size() == 2 ? arguments_[0] : ""));
  if (!line) return absl::InvalidArgumentError("\\prompt found no line to read");
  return session_.variables.Set(arguments_.back(), *line);
}

absl::Status ShellCommands::Include() {
  if (name_ == "\\i" || name_ == "\\include") return shell_.RunFile(Joined());
  const std::filesystem::path script = ExpandHome(source_.path);
  return shell_.RunFile((script.parent_path() / ExpandHome(Joined())).string());
}

absl::Status ShellCommands::Branch() {
  if (name_ == "\\endif") return source_.branches.End();
  if (name_ == "\\else") return source_.branches.Next(true, /*is_last=*/true);
  // There is no argument if the condition does not matter.
  const absl::StatusOr<bool> condition = arguments_.empty() ? false : ParseSwitch(Joined(), name_);
  if (name_ == "\\if") {
    source_.branches.If(condition.value_or(false));
  } else {
    RETURN_IF_ERROR(source_.branches.Next(condition.value_or(false), /*is_last=*/false));
  }
  return condition.status();
}

absl::Status ShellCommands::Restrict() {
  if (name_ == "\\unrestrict" && shell_.restricted_by_ != arguments_[0])
    return absl::InvalidArgumentError("\\unrestrict needs the key of an earlier \\restrict");
  shell_.restricted_by_ = name_ == "\\restrict" ? Argument(0) : std::nullopt;
  return absl::OkStatus();
}

// --- The connection and the system ---

absl::Status ShellCommands::Connect() {
  SqlTarget target = session_.client().target();
  std::string* const parts[] = {&target.database, &target.user, &target.host, &target.port};
  for (size_t i = 0; i < arguments_.size(); ++i) {
    if (arguments_[i] == "-") continue;
    *parts[i] = UnquotedName(arguments_[i], /*folds=*/false);
    if (i > 0) target.password.clear();  // It belongs to one role of one cluster.
  }
  const SqlTarget elsewhere{.address = Joined(), .prompt = target.prompt};
  const bool is_address =
      arguments_.size() == 1 && Joined().find_first_of(":=") != std::string::npos;
  absl::Status done = session_.Connect({is_address ? elsewhere : target});
  // A word that names no database may be a port or a host.
  const bool no_database = absl::StrContains(done.message(), "does not exist");
  if (!is_address && arguments_.size() == 1 && no_database && session_.Connect({elsewhere}).ok())
    done = absl::OkStatus();
  // The rest of a script must not run in the wrong database.
  shell_.leaving_ = !done.ok() && !session_.interactive();
  RETURN_IF_ERROR(done);
  const SqlClient& client = session_.client();
  session_.Tell(absl::StrFormat(R"(Connected to %s, database "%s", as user "%s".)",
                                client.address(), client.database(), client.user()));
  return absl::OkStatus();
}

absl::Status ShellCommands::ConnectionInfo() {
  const SqlClient& client = session_.client();
  absl::PrintF(
      "You are connected to database \"%s\" as user \"%s\" on host \"%s\" at port \"%s\".\n",
      Printable(client.database()), Printable(client.user()), client.host(), client.port());
  if (!client.tls().empty()) absl::PrintF("SSL connection (%s)\n", client.tls());
  return absl::OkStatus();
}

absl::Status ShellCommands::Password() {
  const std::string role =
      arguments_.empty() ? session_.client().user() : UnquotedName(Joined(), /*folds=*/true);
  ASSIGN_OR_RETURN(const std::string password,
                   AskSecretly(absl::StrCat("Enter new password for user \"", role, "\": ")));
  ASSIGN_OR_RETURN(const std::string again, AskSecretly("Enter it again: "));
  if (password != again) return absl::InvalidArgumentError("the passwords differ");
  if (password.empty()) return absl::InvalidArgumentError("the password is empty");
  return session_.client().SetPassword(role, password);
}

absl::Status ShellCommands::Encoding() {
  if (!arguments_.empty())
    return session_.Ask("SET client_encoding = " + QuotedText(Joined())).status();
  ASSIGN_OR_RETURN(const ResultTable encoding, session_.Ask("SHOW client_encoding"));
  std::printf("%s\n", encoding.rows.at(0).at(0).value_or("").c_str());
  return absl::OkStatus();
}

absl::Status ShellCommands::ExplainError() {
  session_.ExplainLastError();
  return absl::OkStatus();
}

absl::Status ShellCommands::System() { return RunProgram(Joined()); }

absl::Status ShellCommands::Directory() { return ChangeDirectory(Joined()); }

absl::Status ShellCommands::GetEnv() {
  if (arguments_.size() != 2) return absl::InvalidArgumentError("\\getenv takes NAME FROM");
  const std::optional<std::string> value = GetEnvironment(arguments_[1]);
  return value ? session_.variables.Set(arguments_[0], *value) : absl::OkStatus();
}

absl::Status ShellCommands::SetEnv() { return SetEnvironment(arguments_[0], Argument(1)); }

absl::Status ShellCommands::Help() {
  std::string text = "Statements end with a semicolon. Shell commands:\n\n";
  for (const Command& command : All()) {
    absl::StrAppendFormat(&text, "  %-28s %s\n", absl::StrCat(command.names, " ", command.usage),
                          command.help);
  }
  return session_.Page(text +
                       "\nAfter a command that lists, + adds columns and S adds system objects.\n"
                       "In a pattern, * is any text: \\dt sales.acc*\n"
                       "Ctrl-C cancels the running statement; Tab completes words.\n");
}

absl::Status ShellCommands::SqlHelp() {
  ASSIGN_OR_RETURN(const std::string text, HelpOnSql(Joined()));
  return session_.Page(text);
}

absl::Status ShellCommands::Quit() {
  shell_.leaving_ = true;
  return absl::OkStatus();
}

}  // namespace cli
