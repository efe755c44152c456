// isochron sql: the shell.
#include <CLI/CLI.hpp>
#include <cstdio>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "cli/client/client_address.h"
#include "cli/command.h"
#include "cli/shell/run_shell.h"
#include "cli/shell/shell_output.h"

namespace cli {
namespace {

class SqlCommand final : public Command {
 public:
  CLI::App* Describe(CLI::App* app) override {
    sql_ = app->add_subcommand("sql", "Open the SQL shell, or run SQL scripts");
    DescribeConnection();
    DescribeScripts();
    DescribeOutput();
    return sql_;
  }

  int Run() override;

 private:
  void DescribeConnection();
  void DescribeScripts();
  void DescribeOutput();
  // Adds a flag that stands for a variable's or a print option's "name=value". Without a value
  // there, the flag takes one.
  CLI::Option* AddAssignment(const char* flags, const std::string& assignment, const char* help,
                             std::vector<std::string>* to);

  CLI::App* sql_ = nullptr;
  RunShellOptions options_{.target = {.address = kDefaultClientAddress}};
  std::string workbook_;
};

void SqlCommand::DescribeConnection() {
  SqlTarget& target = options_.target;
  sql_->set_help_flag("--help", "Print this help message and exit; so does -h without a host");
  sql_->add_option("address", target.address,
                   "A node: host:port, or postgresql://...; after -h or -p, the database")
      ->capture_default_str();
  sql_->add_option("-h,--host", target.host, "The node's host")->expected(0, 1);
  sql_->add_option("-p,--port", target.port, "The node's SQL port")->check(CLI::Range(1, 65535));
  sql_->add_option("-U,--username", target.user, "The role (default: isochron)");
  sql_->add_option("-d,--database,--dbname", target.database,
                   "The database (default: isochron), or a URL");
  sql_->add_flag_callback(
      "-w,--no-password", [&target] { target.prompt = SqlTarget::Prompt::kNever; },
      "Never ask for a password");
  sql_->add_flag_callback(
      "-W,--password", [&target] { target.prompt = SqlTarget::Prompt::kAlways; },
      "Ask for the password before connecting");
}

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

int SqlCommand::Run() {
  SqlTarget& target = options_.target;
  if (sql_->count("--host") > 0 && target.host.empty()) {
    std::fputs(sql_->help("isochron").c_str(), stdout);
    return kExitOk;
  }
  const auto is_url = [](const std::string& text) {
    return text.find("://") != std::string::npos || text.find('=') != std::string::npos;
  };
  // As in psql, a word after -h or -p names the database, and -d takes a URL too.
  if (sql_->count("address") > 0 && sql_->count("--host") + sql_->count("--port") > 0 &&
      target.database.empty() && target.address.find_first_of(":=") == std::string::npos)
    target.database = std::exchange(target.address, kDefaultClientAddress);
  if (sql_->count("address") == 0 && is_url(target.database))
    target.address = std::exchange(target.database, "");
  if (sql_->count("--xlsx") > 0) {
    if (!ShellOutput::IsWorkbook(workbook_))
      return Refuse(absl::InvalidArgumentError("the file of --xlsx must end in .xlsx"));
    options_.output = workbook_;
  }
  return RunShell(options_);
}

}  // namespace

std::unique_ptr<Command> MakeSqlCommand() { return std::make_unique<SqlCommand>(); }

}  // namespace cli
