#include "cli/shell/shell.h"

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
#include "cli/shell/line_editor.h"
#include "cli/shell/shell_commands.h"
#include "cli/terminal/printable.h"
#include "cli/terminal/progress_line.h"
#include "cli/terminal/stopwatch.h"
#include "runtime/status_macros.h"

namespace cli {
namespace {

constexpr int kDepthMax = 16;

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

// Sends the lines before the end marker. After an error it reads on, so that the remaining data is
// not run as SQL.
absl::Status SendLines(std::istream* input, const CopySender& send) {
  absl::Status sent;
  for (std::string line; std::getline(*input, line) && line != "\\." && line != "\\.\r";) {
    if (sent.ok()) sent = send(input->eof() ? line : line + "\n");
  }
  return sent;
}

absl::Status SendFile(std::istream* file, const CopySender& send, ProgressLine* progress) {
  std::string data(64 << 10, '\0');
  for (size_t sent = 0; file->good(); sent += data.size()) {
    data.resize(file->read(data.data(), std::ssize(data)).gcount());
    RETURN_IF_ERROR(send(data));
    progress->Show(absl::StrCat(sent >> 20, " MB sent"));
  }
  return file->bad() ? absl::FailedPreconditionError("the file could not be read")
                     : absl::OkStatus();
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
  if (!file || depth_ >= kDepthMax) {
    absl::Status refused =
        file ? absl::FailedPreconditionError("script files include each other too deeply")
             : absl::NotFoundError(absl::StrCat("cannot read ", path));
    PrintError(refused, "");
    return refused;
  }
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
  bool in_transaction = client_->transaction_mark() != '=';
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
  const size_t command = splitter_.FindCommand(line);
  for (const std::string& statement : splitter_.Add(line.substr(0, command))) {
    if (!goes_on(Run(statement))) return false;
    in_transaction = client_->transaction_mark() != '=';
  }
  return command == std::string::npos ||
         goes_on(Command(absl::StripAsciiWhitespace(line.substr(command))));
}

// --- Statements ---

absl::Status Shell::Run(const std::string& statement, Redirection redirection) {
  last_statement_ = statement;
  if (options_.echo) std::printf("%s\n", statement.c_str());
  const Stopwatch watch;
  ShellOutput* const output = redirection.output != nullptr ? redirection.output : &output_;
  ProgressLine progress;
  double printing = 0;  // The time spent on output, which includes the pager.
  SqlHearer hearer;
  hearer.answer = [&](const SqlAnswer& answer) {
    const Stopwatch print_watch;
    progress.Erase();
    Print(answer, output);
    printing += print_watch.milliseconds();
  };
  hearer.notice = [&](const std::string& text) {
    progress.Erase();
    std::fputs(Styled(Printable(text), "33", stderr).c_str(), stderr);
  };
  hearer.copy_in = [&](const CopySender& send) {
    if (redirection.copy_from != nullptr) return SendFile(redirection.copy_from, send, &progress);
    return SendLines(OpenCopyData(script_), send);
  };
  hearer.copy_out = [&](const std::string& data) {
    progress.Erase();
    output->Write(data);
  };
  hearer.waiting = [&] {
    const std::string state = progress.shown() ? client_->Progress() : "";
    progress.Show(state.empty() ? "Running" : Printable(state));
  };
  absl::Status done = client_->Run(statement, hearer);
  progress.Erase();
  done.Update(output->Flush());
  if (!done.ok()) PrintError(done, statement);
  if (options_.timing) std::printf("Time: %.3f ms\n", watch.milliseconds() - printing);
  std::fflush(stdout);
  return done;
}

void Shell::Print(const SqlAnswer& answer, ShellOutput* output) {
  names_known_ = false;
  const TableStyle& style = options_.style;
  if (answer.table) {
    output->WriteTable(*answer.table, style, options_.interactive && options_.pager);
    if (options_.interactive && !output->redirected()) std::fputs("\n", stdout);
  } else if (!style.only_rows) {
    // A command tag would make CSV or JSON output invalid.
    const bool for_programs =
        style.layout == TableStyle::Layout::kCsv || style.layout == TableStyle::Layout::kJson;
    std::fprintf(for_programs ? stderr : stdout, "%s\n", answer.tag.c_str());
  }
}

void Shell::Report(const absl::Status& error) {
  if (!error.ok() && error != last_printed_) PrintError(error, "");
}

void Shell::PrintError(const absl::Status& error, const std::string& statement) {
  last_printed_ = error;
  const sql::ErrorReport report = sql::ReportOf(error);
  std::fflush(stdout);
  std::fprintf(stderr, "%s  %s\n", Styled("ERROR:", "1;31", stderr).c_str(),
               Printable(report.message).c_str());
  if (report.position >= 0)
    std::fputs(Printable(ShowPlace(statement, report.position)).c_str(), stderr);
  if (!report.detail.empty())
    std::fprintf(stderr, "DETAIL:  %s\n", Printable(report.detail).c_str());
  if (!report.hint.empty()) std::fprintf(stderr, "HINT:  %s\n", Printable(report.hint).c_str());
}

absl::StatusOr<ResultTable> Shell::Ask(const std::string& query) {
  ASSIGN_OR_RETURN(ResultTable table, client_->Ask(query));
  return Escaped(std::move(table));
}

absl::Status Shell::Command(absl::string_view line) {
  last_printed_ = absl::OkStatus();
  return ShellCommands(this).Run(line);
}

// --- Interactive use ---

void Shell::Converse(const std::string& history_file) {
  Ask("SET isochron.keep_timeline = on").status().IgnoreError();
  LineEditor editor(history_file, [this](const auto&... parts) { return Complete(parts...); });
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

absl::Status Shell::LoadNames() {
  ASSIGN_OR_RETURN(
      const ResultTable columns,
      Ask("SELECT c.oid::regclass::text, quote_ident(attname) FROM pg_class c JOIN pg_attribute ON "
          "attrelid = c.oid WHERE relkind IN ('r', 'v', 'm') AND attnum > 0 AND NOT attisdropped"));
  ASSIGN_OR_RETURN(const ResultTable settings, Ask("SELECT name FROM pg_settings"));
  names_ = {};
  for (const auto& row : columns.rows)
    names_.tables[row[0].value_or("")].push_back(row[1].value_or(""));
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
  if (before.starts_with('\\') && before != "\\d " && before != "\\copy ") return std::nullopt;
  // A query inside a transaction would become a part of it.
  if (!names_known_ && client_->transaction_mark() == '=') names_known_ = LoadNames().ok();
  return CompleteSql(absl::StrCat(splitter_.text(), " ", before), word, after, names_);
}

}  // namespace cli
