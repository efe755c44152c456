// ShellSession: the shell's connection, variables and output. It runs statements and prints their
// results and errors.
#ifndef CLI_SHELL_SHELL_SESSION_H_
#define CLI_SHELL_SHELL_SESSION_H_

#include <iosfwd>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/client/sql_client.h"
#include "cli/shell/print_options.h"
#include "cli/shell/shell_output.h"
#include "cli/shell/variables.h"

namespace cli {

// Where one statement's data comes from and goes to. Null means the usual place.
struct Redirection {
  std::istream* script = nullptr;     // COPY FROM STDIN reads its next lines, up to "\.".
  std::istream* copy_from = nullptr;  // COPY FROM STDIN reads all of it.
  ShellOutput* output = nullptr;
  const PrintOptions* print = nullptr;
  std::optional<ResultTable>* rows = nullptr;  // Receives the result, which is then not printed.
};

class ShellSession {
 public:
  // `interactive`: whether the input comes from a user at a terminal.
  explicit ShellSession(bool interactive);

  // Connects to the first target that answers, or keeps the present connection. Must succeed once
  // before any other call that uses the node.
  absl::Status Connect(const std::vector<SqlTarget>& targets);

  // Prints the error that it returns.
  absl::Status Run(const std::string& statement, const Redirection& redirection = {});
  // Runs a query of the shell's own, and returns its rows without printing them.
  absl::StatusOr<ResultTable> Ask(const std::string& query);

  // A `title` appears only in the aligned layout.
  absl::Status Print(const ResultTable& table, const std::string& title = "");
  absl::Status Page(const std::string& text);
  // Prints a line about what was done, unless QUIET is on.
  void Tell(const std::string& line) const;
  // Prints an error, unless it has been printed already. ForgetPrinted() allows it again.
  void Report(const absl::Status& error);
  void ForgetPrinted() { last_printed_ = absl::OkStatus(); }
  // Prints the last statement that failed with all the details of its error.
  void ExplainLastError() const;
  // Names the place in a script for the errors that follow. It may be empty.
  void set_place(std::string place) { place_ = std::move(place); }

  bool interactive() const { return interactive_; }
  // Whether the next statement is part of a transaction with others.
  bool in_transaction() const;
  const std::string& last_statement() const { return last_statement_; }
  void set_last_statement(std::string statement) { last_statement_ = std::move(statement); }
  SqlClient& client() const { return *client_; }

  Variables variables;
  PrintOptions print;
  ShellOutput output;
  bool timing = false;

 private:
  // Applies AUTOCOMMIT and ON_ERROR_ROLLBACK.
  absl::Status SendInTransaction(const std::string& statement, const Redirection& redirection,
                                 std::vector<SqlAnswer>* answers);
  absl::Status Send(const std::string& statement, const Redirection& redirection,
                    std::vector<SqlAnswer>* answers);
  absl::Status PrintAnswer(SqlAnswer answer, const Redirection& redirection);
  absl::Status PrintTable(ResultTable table, PrintOptions options, ShellOutput* to);
  void PrintError(const absl::Status& error, const std::string& statement,
                  const std::string& verbosity) const;
  // Sets ERROR, SQLSTATE, ROW_COUNT and the variables about the last error.
  void NoteOutcome(const absl::Status& done, const std::string& tag);

  const bool interactive_;
  std::unique_ptr<SqlClient> client_;
  std::string place_;
  std::string last_statement_;
  std::string failed_statement_;
  absl::Status last_error_;
  absl::Status last_printed_;
};

}  // namespace cli

#endif  // CLI_SHELL_SHELL_SESSION_H_
