// isochron sql: the shell.
#include <CLI/CLI.hpp>
#include <memory>

#include "cli/client/client_address.h"
#include "cli/command.h"
#include "cli/shell/run_shell.h"

namespace cli {
namespace {

class SqlCommand final : public Command {
 public:
  CLI::App* Describe(CLI::App* app) override {
    CLI::App* sql = app->add_subcommand("sql", "Open the SQL shell, or run SQL scripts");
    sql->add_option("address", options_.address, "A node: host:port, or postgresql://...")
        ->capture_default_str();
    sql->add_option("-d,--database", options_.database, "The database (default: isochron)");
    sql->add_option("-c,--command", options_.commands, "Run this SQL and exit; may be repeated")
        ->allow_extra_args(false);
    sql->add_option("-f,--file", options_.files, "Run this script file and exit; may be repeated")
        ->allow_extra_args(false);
    sql->add_flag("-x,--expanded", expanded_, "Expanded display: one line per value");
    sql->add_flag("-A,--plain", plain_, "Unaligned output, with | between values");
    CLI::Option* const csv = sql->add_flag("--csv", csv_, "Print results as CSV");
    sql->add_flag("--json", json_, "Print each result as a JSON array of objects")->excludes(csv);
    sql->add_flag("-t,--only-rows", options_.shell.style.only_rows,
                  "Omit column names and row counts");
    sql->add_flag("--timing", options_.shell.timing, "Show how long each statement took");
    sql->add_flag("--echo", options_.shell.echo, "Show each statement before it runs");
    sql->add_flag("--keep-going", options_.shell.keep_going, "Continue after an error");
    return sql;
  }

  int Run() override {
    if (expanded_) options_.shell.style.layout = TableStyle::Layout::kExpanded;
    if (plain_) options_.shell.style.layout = TableStyle::Layout::kPlain;
    if (csv_) options_.shell.style.layout = TableStyle::Layout::kCsv;
    if (json_) options_.shell.style.layout = TableStyle::Layout::kJson;
    return RunShell(options_);
  }

 private:
  RunShellOptions options_{.address = kDefaultClientAddress};
  bool expanded_ = false;
  bool plain_ = false;
  bool csv_ = false;
  bool json_ = false;
};

}  // namespace

std::unique_ptr<Command> MakeSqlCommand() { return std::make_unique<SqlCommand>(); }

}  // namespace cli
