#include "cli/shell.h"

#include <algorithm>
#include <cstdio>
#include <fstream>
#include <iostream>
#include <istream>
#include <sstream>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "cli/line_editor.h"
#include "cli/printable.h"
#include "cli/shell_commands.h"
#include "cli/stopwatch.h"
#include "runtime/status_macros.h"

namespace cli {
namespace {

constexpr int kDepthMax = 16;

constexpr const char* kKeywords[] = {"ALTER TABLE",
                                     "AND",
                                     "AS",
                                     "ASC",
                                     "BEGIN",
                                     "BETWEEN",
                                     "BY",
                                     "CASE",
                                     "CHECK",
                                     "COMMIT",
                                     "COPY",
                                     "CREATE TABLE",
                                     "CREATE INDEX",
                                     "DEFAULT",
                                     "DELETE FROM",
                                     "DESC",
                                     "DISTINCT",
                                     "DROP TABLE",
                                     "ELSE",
                                     "END",
                                     "EXISTS",
                                     "EXPLAIN",
                                     "EXPLAIN ANALYZE",
                                     "FOR UPDATE",
                                     "FROM",
                                     "GROUP BY",
                                     "HAVING",
                                     "IN",
                                     "INNER JOIN",
                                     "INSERT INTO",
                                     "IS NULL",
                                     "JOIN",
                                     "LEFT JOIN",
                                     "LIKE",
                                     "LIMIT",
                                     "NOT NULL",
                                     "NULL",
                                     "OFFSET",
                                     "ON",
                                     "ON CONFLICT",
                                     "OR",
                                     "ORDER BY",
                                     "PRIMARY KEY",
                                     "READ ONLY",
                                     "RETURNING",
                                     "ROLLBACK",
                                     "SAVEPOINT",
                                     "SELECT",
                                     "SET",
                                     "SHOW",
                                     "THEN",
                                     "TRUNCATE",
                                     "UNION ALL",
                                     "UNIQUE",
                                     "UPDATE",
                                     "VALUES",
                                     "WHEN",
                                     "WHERE",
                                     "WITH"};

// The line of `text` that holds the character at `position`, and a mark under it.
std::string ShowPlace(const std::string& text, int position) {
  const auto at = std::min(static_cast<size_t>(position), text.size());
  const size_t begin = at == 0 ? 0 : text.rfind('\n', at - 1) + 1;
  const size_t end = std::min(text.find('\n', at), text.size());
  const std::string before = text.substr(begin, at - begin);
  return absl::StrCat(text.substr(begin, end - begin), "\n",
                      std::string(static_cast<size_t>(CellsOf(before)), ' '), "^\n");
}

// The data of COPY FROM STDIN is the rest of the script, or else standard input.
std::istream* OpenCopyData(std::istream* script) {
  if (script != nullptr && script->peek() != EOF) return script;
  if (script == nullptr) std::printf("Enter the rows, and then \\. on a line of its own.\n");
  std::cin.clear();
  std::clearerr(stdin);
  return &std::cin;
}

}  // namespace

Shell::Shell(std::unique_ptr<SqlClient> client, ShellOptions options)
    : client_(std::move(client)), options_(std::move(options)) {}
Shell::~Shell() = default;

// --- Scripts ---

absl::Status Shell::RunText(const std::string& text) {
  std::istringstream script(text);
  return RunScript(&script);
}

absl::Status Shell::RunFile(const std::string& path) {
  std::ifstream file(path);
  if (!file) return absl::NotFoundError(absl::StrCat("cannot read ", path));
  if (depth_ >= kDepthMax)
    return absl::FailedPreconditionError("script files include each other too deeply");
  ++depth_;
  const absl::Status done = RunScript(&file);
  --depth_;
  return done;
}

absl::Status Shell::RunScript(std::istream* script) {
  std::istream* const before = std::exchange(script_, script);
  absl::Status error;
  std::string line;
  while (!leaving_ && std::getline(*script, line)) {
    if (!TakeLine(line, &error)) break;
  }
  if (!leaving_ && !splitter_.empty() && (error.ok() || options_.keep_going)) {
    // The last statement of a script needs no semicolon.
    error.Update(Run(splitter_.Take()));
  }
  splitter_.Take();
  script_ = before;
  return error;
}

bool Shell::TakeLine(const std::string& line, absl::Status* error) {
  const absl::string_view text = absl::StripAsciiWhitespace(line);
  bool in_transaction = false;
  const auto goes_on = [&](const absl::Status& done) {
    error->Update(done);
    // After a lost connection the rest of a transaction must not run without its beginning.
    if (in_transaction && sql::HasState(done, "08006")) {
      splitter_.Take();
      leaving_ = !options_.interactive;
      return false;
    }
    return !leaving_ && (done.ok() || options_.keep_going || options_.interactive);
  };
  const bool quoted = !absl::StrContains("=-(", splitter_.waits_for());
  if (!quoted && absl::StartsWith(text, "\\")) return goes_on(Command(text));
  if (options_.interactive && !quoted && (text == "help" || text == "quit" || text == "exit")) {
    if (splitter_.empty()) return goes_on(Command(text == "help" ? "\\?" : "\\q"));
    // The word may be a column's name, so it stays in the statement.
    std::printf("A statement is unfinished: end it with ; or drop it with Ctrl-C. \\q quits.\n");
  }
  for (const std::string& statement : splitter_.Add(line)) {
    in_transaction = client_->transaction_mark() != '=';
    if (!goes_on(Run(statement))) return false;
  }
  return true;
}

// --- Statements ---

absl::Status Shell::Run(const std::string& statement) {
  last_statement_ = statement;
  if (options_.echo) std::printf("%s\n", statement.c_str());
  const Stopwatch watch;
  const SqlHearer hearer{
      .answer = [this](const SqlAnswer& answer) { Print(answer); },
      .notice = [](const std::string& text) { std::fputs(Printable(text).c_str(), stderr); },
      .copy_in = [this, data = static_cast<std::istream*>(
                            nullptr)]() mutable -> std::optional<std::string> {
        std::string line;
        if (data == nullptr) data = OpenCopyData(script_);
        if (!std::getline(*data, line) || line == "\\." || line == "\\.\r") return std::nullopt;
        return data->eof() ? line : line + "\n";
      },
      .copy_out =
          [](const std::string& data) {
            const std::string bytes = ForStandardOutput(data);
            std::fwrite(bytes.data(), 1, bytes.size(), stdout);
          }};
  const absl::Status done = client_->Run(statement, hearer);
  if (!done.ok()) PrintError(done, statement);
  if (options_.timing) std::printf("Time: %.3f ms\n", watch.milliseconds());
  std::fflush(stdout);
  return done;
}

void Shell::Print(const SqlAnswer& answer) {
  if (!answer.table) {
    if (!options_.style.only_rows) std::printf("%s\n", answer.tag.c_str());
    const bool changes_names = absl::StartsWith(answer.tag, "CREATE") ||
                               absl::StartsWith(answer.tag, "DROP") ||
                               absl::StartsWith(answer.tag, "ALTER");
    if (changes_names) names_known_ = false;
    return;
  }
  std::fputs(ForStandardOutput(Draw(*answer.table, options_.style)).c_str(), stdout);
  if (options_.interactive) std::fputs("\n", stdout);
}

void Shell::Report(const absl::Status& error) {
  if (!error.ok() && error != last_printed_) PrintError(error, "");
}

void Shell::PrintError(const absl::Status& error, const std::string& statement) {
  last_printed_ = error;
  const sql::ErrorReport report = sql::ReportOf(error);
  std::fflush(stdout);
  std::fprintf(stderr, "ERROR:  %s\n", Printable(report.message).c_str());
  if (report.position >= 0)
    std::fputs(Printable(ShowPlace(statement, report.position)).c_str(), stderr);
  if (!report.detail.empty())
    std::fprintf(stderr, "DETAIL:  %s\n", Printable(report.detail).c_str());
  if (!report.hint.empty()) std::fprintf(stderr, "HINT:  %s\n", Printable(report.hint).c_str());
}

absl::StatusOr<ResultTable> Shell::Ask(const std::string& query) {
  ResultTable table;
  SqlHearer hearer;
  hearer.answer = [&table](const SqlAnswer& answer) {
    if (answer.table) table = Escaped(*answer.table);
  };
  RETURN_IF_ERROR(client_->Run(query, hearer));
  return table;
}

absl::Status Shell::Command(absl::string_view line) { return ShellCommands(this).Run(line); }

// --- Interactive use ---

void Shell::Converse(const std::string& history_file) {
  Ask("SET isochron.keep_timeline = on").status().IgnoreError();
  LineEditor editor(history_file, [this](const std::string& word) { return Complete(word); });
  while (!leaving_) {
    std::string line;
    switch (editor.Read(Prompt(), &line)) {
      case LineEditor::End::kEnd:
        std::printf("\n");
        return;
      case LineEditor::End::kInterrupted:
        std::printf("\n");
        splitter_.Take();
        continue;
      case LineEditor::End::kLine:
        break;
    }
    const std::string before = last_statement_;
    absl::Status error;
    TakeLine(line, &error);
    if (absl::StartsWith(line, "\\")) {
      editor.Remember(line);
    } else if (last_statement_ != before) {
      editor.Remember(last_statement_);
    }
  }
}

std::string Shell::Prompt() const {
  const char mark = client_->transaction_mark();
  return absl::StrCat(Printable(client_->database()), std::string(1, splitter_.waits_for()),
                      mark == '=' ? "" : std::string(1, mark), "> ");
}

std::vector<std::string> Shell::Complete(const std::string& word) {
  if (!names_known_ && client_->transaction_mark() == '=') {
    names_.clear();
    const absl::StatusOr<ResultTable> names =
        Ask("SELECT table_name FROM information_schema.tables UNION SELECT column_name FROM "
            "information_schema.columns WHERE table_schema = 'public'");
    if (names.ok()) {
      for (const auto& row : names->rows) names_.push_back(row.at(0).value_or(""));
    }
    names_known_ = true;
  }
  std::vector<std::string> fitting;
  for (const char* const keyword : kKeywords) {
    if (!word.empty() && absl::StartsWithIgnoreCase(keyword, word)) fitting.emplace_back(keyword);
  }
  for (const std::string& name : names_) {
    if (absl::StartsWith(name, word)) fitting.push_back(name);
  }
  for (const std::string& command : ShellCommands::Names()) {
    if (absl::StartsWith(word, "\\") && absl::StartsWith(command, word)) fitting.push_back(command);
  }
  return fitting;
}

}  // namespace cli
