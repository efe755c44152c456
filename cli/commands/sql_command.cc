// isochron sql: the shell.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "cli/client/sql_target.h"
#include "cli/common/command.h"
#include "cli/connection_flags.h"
#include "cli/shell/run_shell.h"
#include "cli/shell/shell_output.h"

namespace cli {
namespace {

class SqlCommand final : public Command {
 public:
  CLI::App* Describe(CLI::App* app) override {
    sql_ = app->add_subcommand("sql", "Open the SQL shell, or run SQL scripts");
    DescribeScripts();
    DescribeOutput();
    connection_.Describe(sql_);
    return sql_;
  }

  int Run() override;

 private:
  void DescribeScripts();
  void DescribeOutput();
  // Adds a flag that stands for a variable's or a print option's "name=value". Without a value
  // there, the flag takes one.
  CLI::Option* AddAssignment(const char* flags, const std::string& assignment, const char* help,
                             std::vector<std::string>* to);

  CLI::App* sql_ = nullptr;
  ConnectionFlags connection_;
  RunShellOptions options_;
  std::string workbook_;
};

void SqlCommand::DescribeScripts() {
  const auto add_script = [this](const char* flags, bool is_file, const char* help) {
    sql_->add_option_function<std::string>(
            flags,
            [this, is_file](const std::string& text) {
              options_.scripts.push_back({is_file, text});
            },
            help)
        ->trigger_on_parse();
  };
  add_script("-c,--command", false, "Run this SQL and exit; may be repeated");
  add_script("-f,--file", true, "Run this script file and exit; may be repeated");
  sql_->add_flag_callback(
      "-l,--list", [this] { options_.scripts.push_back({false, "\\l"}); },
      "List the databases and exit");
  sql_->add_flag("-1,--single-transaction", options_.single_transaction,
                 "Run all scripts as one transaction");
  std::vector<std::string>* const variables = &options_.variables;
  AddAssignment("-v,--set,--variable", "", "Set a variable: NAME=VALUE", variables);
  AddAssignment("--keep-going", "ON_ERROR_STOP=off", "Continue after an error", variables);
  AddAssignment("-e,--echo,--echo-queries", "ECHO=queries", "Show each statement before it runs",
                variables);
  AddAssignment("-a,--echo-all", "ECHO=all", "Show each line of a script", variables);
  AddAssignment("-b,--echo-errors", "ECHO=errors", "Show each statement that fails", variables);
  AddAssignment("-E,--echo-hidden", "ECHO_HIDDEN=on", "Show the queries of \\d", variables);
  AddAssignment("-q,--quiet", "QUIET=on", "Print only results and errors", variables);
  sql_->add_flag("-X,--no-psqlrc")
      ->description("For scripts written for psql; this shell never reads .psqlrc");
}

void SqlCommand::DescribeOutput() {
  std::vector<std::string>* const print = &options_.print_options;
  AddAssignment("-x,--expanded", "expanded=on", "Expanded display: one line per value", print);
  AddAssignment("-A,--plain,--no-align", "format=unaligned",
                "Unaligned output, with | between values", print);
  CLI::Option* const csv = AddAssignment("--csv", "format=csv", "Print results as CSV", print);
  AddAssignment("--json", "format=json", "Print each result as a JSON array of objects", print)
      ->excludes(csv);
  AddAssignment("-t,--only-rows,--tuples-only", "tuples_only=on",
                "Omit column names and row counts", print);
  AddAssignment("-F,--field-separator", "fieldsep=", "The text between unaligned values", print);
  AddAssignment("-R,--record-separator", "recordsep=", "The text between unaligned rows", print);
  AddAssignment("-P,--pset", "", "Set a print option, as \\pset does: NAME=VALUE", print);
  CLI::Option* const output =
      sql_->add_option("-o,--output", options_.output, "Write the results to this file");
  sql_->add_option("--xlsx", workbook_, "Write the results to this workbook; text stays text")
      ->excludes(output);
  sql_->add_flag("--timing", options_.timing, "Show how long each statement took");
}

CLI::Option* SqlCommand::AddAssignment(const char* flags, const std::string& assignment,
                                       const char* help, std::vector<std::string>* to) {
  if (!assignment.empty() && !assignment.ends_with('='))
    return sql_->add_flag_callback(flags, [to, assignment] { to->push_back(assignment); }, help);
  const auto add = [to, assignment](const std::string& value) {
    to->push_back(assignment + value);
  };
  return sql_->add_option_function<std::string>(flags, add, help)->trigger_on_parse();
}

// Whether the scripts are plain SQL, so that no command such as \a can change the output format.
bool HasOnlySql(const std::vector<ShellScript>& scripts) {
  return !scripts.empty() && std::ranges::none_of(scripts, [](const ShellScript& script) {
    return script.is_file || absl::StrContains(script.text, '\\');
  });
}

int SqlCommand::Run() {
  absl::StatusOr<std::vector<SqlTarget>> targets = connection_.Targets();
  if (!targets.ok()) return Refuse(targets.status());
  options_.targets = *std::move(targets);
  if (sql_->count("--xlsx") > 0) {
    if (!ShellOutput::IsWorkbook(workbook_))
      return Refuse(absl::InvalidArgumentError("the file of --xlsx must end in .xlsx"));
    options_.output = workbook_;
    WarnOfIdleFlags(*sql_, {"--csv", "--json", "-A", "-x", "-F", "-R"}, "on a workbook");
  } else if (sql_->count("--json") > 0) {
    WarnOfIdleFlags(*sql_, {"-A", "-x", "-t", "-F", "-R"}, "with --json");
  } else if (sql_->count("--csv") > 0) {
    WarnOfIdleFlags(*sql_, {"-A", "-F", "-R"}, "with --csv");
  } else if (sql_->count("-A") + sql_->count("-P") == 0 && HasOnlySql(options_.scripts)) {
    WarnOfIdleFlags(*sql_, {"-F", "-R"}, "without -A");
  }
  return RunShell(options_);
}

}  // namespace

std::unique_ptr<Command> MakeSqlCommand() { return std::make_unique<SqlCommand>(); }

}  // namespace cli
