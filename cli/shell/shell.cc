#include "cli/shell/shell.h"

#include <cerrno>
#include <cstdio>
#include <fstream>
#include <iostream>
#include <sstream>
#include <system_error>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "cli/common/printable.h"
#include "cli/shell/shell_commands.h"
#include "cli/shell/user_programs.h"
#include "runtime/base/status_macros.h"

namespace cli {
namespace {

constexpr int kDepthMax = 16;
constexpr absl::string_view kUtf8Mark = "\xEF\xBB\xBF";

}  // namespace

// --- Scripts ---

absl::Status Shell::RunText(const std::string& text) {
  std::istringstream script(text);
  return RunScript(&script);
}

absl::Status Shell::RunFile(const std::string& path) {
  if (path == "-") return RunScript(&std::cin);
  std::ifstream file(ExpandHome(path));
  file.peek();  // A directory can be opened, but not read.
  absl::Status done;
  if (file.fail()) {
    done = absl::NotFoundError(
        absl::StrCat("cannot read ", path, ": ", std::generic_category().message(errno)));
  } else if (depth_ >= kDepthMax) {
    done = absl::FailedPreconditionError("script files include each other too deeply");
  } else {
    ++depth_;
    done = RunScript(&file, path);
    --depth_;
    return done;
  }
  session_.Report(done);
  return done;
}

absl::Status Shell::RunScript(std::istream* script, const std::string& path) {
  Source source{.script = script, .path = path};
  Source* const outer = std::exchange(source_, &source);
  absl::Status error;
  bool goes_on = !leaving_;
  for (std::string line; goes_on && std::getline(*script, line);) {
    if (++source.line == 1 && absl::StartsWith(line, kUtf8Mark)) line.erase(0, kUtf8Mark.size());
    if (session_.variables.Get("ECHO") == "all" && !line.empty()) std::printf("%s\n", line.c_str());
    goes_on = TakeLines(line, &error);
  }
  // The last statement of a script needs no semicolon.
  if (goes_on && !source.splitter.empty() && source.branches.active())
    error.Update(session_.Run(source.splitter.Take(), {.script = script}));
  if (goes_on && !source.branches.empty()) {
    const absl::Status open = absl::InvalidArgumentError("the script ends without \\endif");
    session_.Report(open);
    error.Update(open);
  }
  source_ = outer;
  session_.set_place("");
  return error;
}

bool Shell::TakeLines(const std::string& text, absl::Status* error) {
  std::deque<std::string>& waiting = source_->waiting;
  waiting = absl::StrSplit(text, '\n');
  while (!waiting.empty()) {
    std::string line = std::move(waiting.front());
    waiting.pop_front();
    if (!TakeLine(std::move(line), error)) {
      source_->splitter.Take();
      return false;
    }
  }
  return true;
}

bool Shell::TakeLine(std::string line, absl::Status* error) {
  StatementSplitter& splitter = source_->splitter;
  splitter.Feed(source_->script == nullptr ? TranslateTypedLine(line) : std::move(line));
  while (true) {
    const bool active = source_->branches.active();
    const StatementSplitter::Found found = splitter.Next(active ? &session_.variables : nullptr);
    if (found == StatementSplitter::Found::kEndOfLine) return true;
    const bool in_transaction = session_.in_transaction();
    session_.set_place(
        source_->path.empty() ? "" : absl::StrCat(source_->path, ", line ", source_->line));
    names_known_ = false;
    absl::Status done;
    if (found == StatementSplitter::Found::kCommand) {
      done = Command();
    } else if (const std::string statement = splitter.Take(); active) {
      done = session_.Run(statement, {.script = source_->script});
    }
    error->Update(done);
    // The rest of a transaction must not run without its beginning, and Ctrl-C ends a script.
    if ((in_transaction && sql::HasState(done, "08006")) ||
        (sql::HasState(done, "57014") && SqlClient::interrupted())) {
      leaving_ = !session_.interactive();
      return false;
    }
    if (leaving_ || (!done.ok() && session_.variables.IsOn("ON_ERROR_STOP"))) return false;
  }
}

absl::Status Shell::Command() {
  Source& source = *source_;
  const bool was_active = source.branches.active();
  absl::string_view line = source.splitter.rest();
  const size_t length = line.size();
  session_.ForgetPrinted();
  absl::Status done = ShellCommands(this).Run(&line);
  session_.Report(done);
  std::fflush(stdout);
  source.splitter.Skip(done.ok() ? length - line.size() : length);
  // The text of a false branch does not become part of a statement.
  if (was_active && !source.branches.active()) source.before_skipping = source.splitter.buffer();
  if (!was_active && source.branches.active()) source.splitter.Restore(source.before_skipping);
  return done;
}

// --- Interactive use ---

void Shell::Converse(const std::string& history_file) {
  LineEditor editor(history_file, [this](const auto&... parts) { return Complete(parts...); });
  Source terminal;
  source_ = &terminal;
  editor_ = &editor;
  while (!leaving_) {
    if (terminal.splitter.empty()) editor.EndEntry();
    std::string line;
    const LineEditor::End end = editor.Read(Prompt(), &line);
    if (end == LineEditor::End::kLine) {
      editor.Remember(line);
      absl::Status error;
      TakeLines(line, &error);
      continue;
    }
    std::printf("\n");
    leaving_ = end == LineEditor::End::kEnd;
    terminal = {};
  }
  source_ = nullptr;
  editor_ = nullptr;
}

std::string Shell::TranslateTypedLine(const std::string& line) const {
  const StatementSplitter& splitter = source_->splitter;
  if (splitter.buffer().inside != StatementSplitter::Inside::kNothing) return line;
  const std::string text = absl::AsciiStrToLower(absl::StripAsciiWhitespace(line));
  const absl::string_view word = absl::StripSuffix(text, ";");
  if (word == "help" || word == "quit" || word == "exit") {
    if (splitter.empty()) return word == "help" ? "\\?" : "\\q";
    // The word may be a column's name, so it stays in the statement.
    if (word == text)
      std::printf("A statement is unfinished: end it with ; or drop it with Ctrl-C. \\q quits.\n");
  }
  // SQLite's commands have no semicolon, and no statement starts with a dot.
  return splitter.empty() && text.starts_with('.') && !text.ends_with(';') ? line + ";" : line;
}

std::string Shell::Prompt() const {
  const char mark = session_.client().transaction_mark();
  return absl::StrCat(
      Printable(session_.client().database()),
      std::string(1, source_->branches.active() ? source_->splitter.waits_for() : '@'),
      mark == '=' ? "" : std::string(1, mark), "> ");
}

absl::Status Shell::LoadNames() {
  ASSIGN_OR_RETURN(
      const ResultTable columns,
      session_.client().Ask(
          "SELECT c.oid::regclass::text, quote_ident(attname) FROM pg_class c JOIN pg_attribute ON "
          "attrelid = c.oid WHERE relkind IN ('r', 'v', 'm') AND attnum > 0 AND NOT attisdropped"));
  ASSIGN_OR_RETURN(const ResultTable settings,
                   session_.client().Ask("SELECT name FROM pg_settings"));
  names_ = {};
  for (const auto& row : columns.rows)
    names_.tables[Printable(row[0].value_or(""))].push_back(Printable(row[1].value_or("")));
  for (const auto& row : settings.rows) names_.settings.push_back(row[0].value_or(""));
  return absl::OkStatus();
}

std::optional<std::vector<std::string>> Shell::Complete(const std::string& before,
                                                        const std::string& word,
                                                        const std::string& after) {
  if (word.starts_with('\\')) {
    std::vector<std::string> commands = ShellCommands::Names();
    std::erase_if(commands, [&](const std::string& name) { return !name.starts_with(word); });
    return commands;
  }
  const bool wants_table = before.starts_with("\\d") || before == "\\copy " || before == "\\sv ";
  if (before.starts_with('\\') && !wants_table) return std::nullopt;
  // A query inside a transaction would become a part of it.
  if (!names_known_ && session_.client().transaction_mark() == '=') names_known_ = LoadNames().ok();
  return CompleteSql(
      wants_table ? "TABLE " : absl::StrCat(source_->splitter.buffer().text, " ", before), word,
      after, names_);
}

}  // namespace cli
