#include "cli/shell/shell_session.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <iostream>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "cli/common/printable.h"
#include "cli/shell/sql_help.h"
#include "cli/terminal/keyboard.h"
#include "cli/terminal/progress_line.h"
#include "cli/terminal/stopwatch.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/text/utf8.h"

namespace cli {
namespace {

// The line of `text` that holds the character at `position`, and a mark under it.
std::string ShowPlace(const std::string& text, int position) {
  const size_t at = std::min(sql::OffsetOf(text, position), text.size());
  const size_t begin = at == 0 ? 0 : text.rfind('\n', at - 1) + 1;
  const size_t end = std::min(text.find('\n', at), text.size());
  const std::string before = text.substr(begin, at - begin);
  return absl::StrCat(text.substr(begin, end - begin), "\n",
                      std::string(static_cast<size_t>(CellsOf(before)), ' '), "^\n");
}

bool EndsCopyData(const std::string& line) { return line == "\\." || line == "\\.\r"; }

// Sends the lines before the end marker. After an error it reads on, so that the remaining data is
// not run as SQL.
absl::Status SendLines(std::istream* input, const CopySender& send) {
  absl::Status sent;
  for (std::string line; std::getline(*input, line) && !EndsCopyData(line);) {
    if (sent.ok()) sent = send(input->eof() ? line : line + "\n");
  }
  return sent;
}

absl::Status SendTypedLines(const CopySender& send) {
  std::printf("Enter the rows, and then \\. on a line of its own. Ctrl-C drops them.\n");
  while (true) {
    ASSIGN_OR_RETURN(const std::optional<std::string> line, AskLine(">> "));
    if (!line || EndsCopyData(*line)) return absl::OkStatus();
    RETURN_IF_ERROR(send(*line + "\n"));
  }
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

// The data of COPY FROM STDIN is a file, the rest of the script, or else standard input.
absl::Status SendCopyData(const Redirection& from, const CopySender& send, ProgressLine* progress) {
  if (from.copy_from != nullptr) return SendFile(from.copy_from, send, progress);
  const bool typed = HasKeyboard() && (from.script == nullptr || from.script == &std::cin);
  if (!typed && from.script != nullptr && from.script->peek() != EOF)
    return SendLines(from.script, send);
  return HasKeyboard() ? SendTypedLines(send) : SendLines(&std::cin, send);
}

// Whether AUTOCOMMIT off leaves the statement outside a transaction.
bool RunsWithoutBegin(absl::string_view statement) {
  while (absl::StartsWith(statement, "/*") && absl::StrContains(statement, "*/"))
    statement = absl::StripLeadingAsciiWhitespace(statement.substr(statement.find("*/") + 2));
  std::string start(statement.substr(0, 100));
  absl::RemoveExtraAsciiWhitespace(&start);
  return std::ranges::any_of(
      std::array{"abort", "begin", "commit", "end", "rollback", "start", "vacuum", "discard all",
                 "create database", "drop database"},
      [&](const char* words) { return absl::StartsWithIgnoreCase(start, words); });
}

std::string NotificationText(const SqlNotification& notification) {
  return absl::StrCat(
      "Asynchronous notification \"", notification.channel, "\" ",
      notification.payload.empty() ? "" : "with payload \"" + notification.payload + "\" ",
      "received from server process with PID ", notification.process_id, ".\n");
}

}  // namespace

ShellSession::ShellSession(bool interactive) : interactive_(interactive) {
  NoteOutcome(absl::OkStatus(), "");
  variables.Set("LAST_ERROR_MESSAGE", "").IgnoreError();
  variables.Set("LAST_ERROR_SQLSTATE", "00000").IgnoreError();
}

absl::Status ShellSession::Connect(const std::vector<SqlTarget>& targets) {
  ASSIGN_OR_RETURN(client_, SqlClient::ConnectToAny(targets));
  if (interactive_) client_->Ask("SET isochron.keep_timeline = on").status().IgnoreError();
  RETURN_IF_ERROR(variables.Set("DBNAME", client_->database()));
  RETURN_IF_ERROR(variables.Set("USER", client_->user()));
  RETURN_IF_ERROR(variables.Set("HOST", client_->host()));
  RETURN_IF_ERROR(variables.Set("PORT", client_->port()));
  RETURN_IF_ERROR(variables.Set("SERVER_VERSION_NAME", client_->server_version()));
  return variables.Set("ENCODING", "UTF8");
}

bool ShellSession::in_transaction() const {
  return client_->transaction_mark() != '=' || !variables.IsOn("AUTOCOMMIT");
}

// --- Statements ---

absl::Status ShellSession::Run(const std::string& statement, const Redirection& redirection) {
  last_statement_ = statement;
  if (variables.Get("ECHO") == "queries") std::printf("%s\n", statement.c_str());
  const Stopwatch watch;
  std::vector<SqlAnswer> answers;
  absl::Status done = SendInTransaction(statement, redirection, &answers);
  const double milliseconds = watch.milliseconds();
  const std::string tag = answers.empty() ? "" : answers.back().tag;
  for (SqlAnswer& answer : answers) done.Update(PrintAnswer(std::move(answer), redirection));
  done.Update((redirection.output != nullptr ? redirection.output : &output)->Flush());
  NoteOutcome(done, tag);
  if (!done.ok()) {
    last_printed_ = last_error_ = done;
    failed_statement_ = statement;
    PrintError(done, statement, variables.Get("VERBOSITY"));
    if (variables.Get("ECHO") == "errors")
      std::fprintf(stderr, "STATEMENT:  %s\n", Printable(statement).c_str());
  }
  std::FILE* const remarks = print.style.for_programs() ? stderr : stdout;
  if (timing) std::fprintf(remarks, "Time: %.3f ms\n", milliseconds);
  for (const SqlNotification& notification : client_->TakeNotifications())
    std::fputs(Printable(NotificationText(notification)).c_str(), remarks);
  std::fflush(stdout);
  return done;
}

absl::Status ShellSession::SendInTransaction(const std::string& statement,
                                             const Redirection& redirection,
                                             std::vector<SqlAnswer>* answers) {
  if (client_->transaction_mark() == '=' && in_transaction() && !RunsWithoutBegin(statement))
    RETURN_IF_ERROR(client_->Run("BEGIN", {}));
  const std::string rollback = variables.Get("ON_ERROR_ROLLBACK");
  if (client_->transaction_mark() != '*' || rollback == "off" ||
      (rollback == "interactive" && !(interactive_ && place_.empty())))
    return Send(statement, redirection, answers);
  RETURN_IF_ERROR(client_->Run("SAVEPOINT isochron_shell", {}));
  absl::Status done = Send(statement, redirection, answers);
  // These statements have removed the savepoint, or made a later one that must stay.
  const bool keeps = std::ranges::any_of(*answers, [](const SqlAnswer& answer) {
    return answer.tag == "COMMIT" || answer.tag == "ROLLBACK" || answer.tag == "SAVEPOINT" ||
           answer.tag == "RELEASE";
  });
  // No savepoint brings back a transaction that lost a conflict.
  if (client_->transaction_mark() == '!' && !sql::HasState(done, "40001")) {
    done.Update(client_->Run("ROLLBACK TO isochron_shell; RELEASE isochron_shell", {}));
  } else if (client_->transaction_mark() == '*' && !keeps) {
    done.Update(client_->Run("RELEASE isochron_shell", {}));
  }
  return done;
}

absl::Status ShellSession::Send(const std::string& statement, const Redirection& redirection,
                                std::vector<SqlAnswer>* answers) {
  ProgressLine progress;
  SqlHearer hearer;
  ShellOutput& rows = redirection.output != nullptr ? *redirection.output : output;
  hearer.answer = [&](SqlAnswer answer) {
    answer.follows_copied_rows &= !rows.redirected();
    answers->push_back(std::move(answer));
  };
  hearer.notice = [&](const std::string& text) {
    progress.Erase();
    std::fputs(Styled(Printable(text), "33", stderr).c_str(), stderr);
  };
  hearer.copy_in = [&](const CopySender& send) {
    return SendCopyData(redirection, send, &progress);
  };
  hearer.copy_out = [&](const std::string& data) {
    progress.Erase();
    rows.Write(data);
  };
  hearer.waiting = [&] {
    const std::string state = progress.shown() ? client_->Progress() : "";
    progress.Show(state.empty() ? "Running" : Printable(state));
  };
  return client_->Run(statement, hearer);
}

absl::StatusOr<ResultTable> ShellSession::Ask(const std::string& query) {
  if (variables.IsOn("ECHO_HIDDEN")) std::printf("%s;\n", Printable(query).c_str());
  return client_->Ask(query);
}

void ShellSession::NoteOutcome(const absl::Status& done, const std::string& tag) {
  const sql::ErrorReport report =
      done.ok() ? sql::ErrorReport{.sqlstate = "00000", .message = ""} : sql::ReportOf(done);
  const bool counts = done.ok() && !tag.empty() && absl::ascii_isdigit(tag.back());
  variables.Set("ERROR", done.ok() ? "false" : "true").IgnoreError();
  variables.Set("SQLSTATE", report.sqlstate).IgnoreError();
  variables.Set("ROW_COUNT", counts ? tag.substr(tag.rfind(' ') + 1) : "0").IgnoreError();
  if (done.ok()) return;
  variables.Set("LAST_ERROR_MESSAGE", report.message).IgnoreError();
  variables.Set("LAST_ERROR_SQLSTATE", report.sqlstate).IgnoreError();
}

// --- Output ---

absl::Status ShellSession::PrintAnswer(SqlAnswer answer, const Redirection& redirection) {
  const PrintOptions& options = redirection.print != nullptr ? *redirection.print : print;
  if (!answer.table) {
    // Behind the rows of a COPY, the tag would pass for one more.
    if (!options.style.only_rows && !answer.follows_copied_rows) Tell(answer.tag);
    return absl::OkStatus();
  }
  if (redirection.rows != nullptr) {
    *redirection.rows = std::move(answer.table);
    return absl::OkStatus();
  }
  return PrintTable(*std::move(answer.table), options,
                    redirection.output != nullptr ? redirection.output : &output);
}

absl::Status ShellSession::PrintTable(ResultTable table, PrintOptions options, ShellOutput* to) {
  // A failed transaction answers no query about types.
  if (options.style.layout == TableStyle::Layout::kJson && client_->transaction_mark() != '!')
    RETURN_IF_ERROR(client_->ResolveUserTypes(&table));
  if (!interactive_) options.pager = PrintOptions::Pager::kOff;
  to->WriteTable(table, options);
  if (interactive_ && !to->redirected()) std::fputs("\n", stdout);
  return to->Flush();
}

absl::Status ShellSession::Print(const ResultTable& table, const std::string& title) {
  PrintOptions options = print;
  if (options.style.layout == TableStyle::Layout::kAligned && !title.empty()) {
    options.style.title = title;
    options.style.row_count = false;
  }
  return PrintTable(table, options, &output);
}

absl::Status ShellSession::Page(const std::string& text) {
  output.Page(text, interactive_ ? print.pager : PrintOptions::Pager::kOff);
  return output.Flush();
}

void ShellSession::Tell(const std::string& line) const {
  if (variables.IsOn("QUIET")) return;
  // The line would make CSV or JSON output invalid.
  std::fprintf(print.style.for_programs() ? stderr : stdout, "%s\n", Printable(line).c_str());
}

void ShellSession::Report(const absl::Status& error) {
  if (error.ok() || error == last_printed_) return;
  last_printed_ = error;
  PrintError(error, "", variables.Get("VERBOSITY"));
}

void ShellSession::ExplainLastError() const {
  if (last_error_.ok()) return Tell("There is no previous error.");
  PrintError(last_error_, failed_statement_, "verbose");
}

void ShellSession::PrintError(const absl::Status& error, const std::string& statement,
                              const std::string& verbosity) const {
  sql::ErrorReport report = sql::ReportOf(error);
  if (verbosity == "verbose") report.message = absl::StrCat(report.sqlstate, ": ", report.message);
  if (verbosity == "sqlstate") report.message = report.sqlstate;
  std::fflush(stdout);
  std::fprintf(stderr, "%s  %s\n", Styled("ERROR:", "1;31", stderr).c_str(),
               Printable(report.message).c_str());
  if (verbosity == "terse" || verbosity == "sqlstate") return;
  if (report.position >= 0 && !statement.empty())
    std::fputs(Printable(ShowPlace(statement, report.position)).c_str(), stderr);
  const auto field = [](const char* label, const std::string& text) {
    if (!text.empty()) std::fprintf(stderr, "%s:  %s\n", label, Printable(text).c_str());
  };
  const std::string instead = HintForForeignCommand(statement);
  field("DETAIL", report.detail);
  field("HINT", instead.empty() ? report.hint : instead);
  field("CONTEXT", report.context);
  field("SCRIPT", place_);
}

}  // namespace cli
