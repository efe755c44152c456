// isochron import: loads a file into a table.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>

#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "cli/client/sql_client.h"
#include "cli/common/command.h"
#include "cli/connection_flags.h"
#include "cli/import/run_import.h"

namespace cli {

namespace {

class ImportCommand final : public Command {
 public:
  CLI::App* Describe(CLI::App* app) override {
    CLI::App* const command =
        app->add_subcommand("import", "Create or fill a table from a CSV, TSV or JSON file");
    const auto option = [command](const char* name, auto* value, const char* help) {
      return command->add_option(name, *value, help)->allow_extra_args(false);
    };
    option("file", &options_.file, "The file, or - for standard input")->required();
    option("--table", &options_.table, "The table (default: the name of the file)");
    option("--primary-key", &options_.primary_key, "The key columns of a new table")
        ->delimiter(',');
    command->add_flag("--dry-run", options_.dry_run, "Only show how the file is understood");
    command->add_flag("-y,--yes", options_.yes, "Do not ask before writing");
    option("--encoding", &options_.encoding, "The file's encoding, such as Windows-1250");
    option("--separator", &separator_, "One character, or tab, or none for a single column");
    option("--quotes", &quotes_, "Whether quotes enclose values as in CSV, or are text")
        ->check(CLI::IsMember({"csv", "none"}));
    LayoutOptions& layout = options_.layout;
    CLI::Option* const header =
        option("--header-line", &layout.header_line, "The line that names the columns");
    command->add_flag("--no-header", layout.no_header, "The first line is data")->excludes(header);
    command->add_flag("--keep-rows,--keep-totals", layout.keep_rows,
                      "Import totals, units, comments and footnotes as rows");
    option("--skip-lines", &skip_lines_, "Lines that are not data, such as 2,40-45")
        ->delimiter(',');
    option("--rows", &layout.json_rows, "The JSON array that has the rows, such as data.items");
    command->add_flag("--keep-spaces", layout.keep_spaces, "Keep spaces around unquoted text");
    command->add_flag("--short-rows", layout.short_rows, "Missing fields at a row's end are NULL");
    option("--decimal", &decimal_, "The decimal mark")->check(CLI::IsMember({"point", "comma"}));
    option("--dates", &dates_, "The order of day, month and year")
        ->check(CLI::IsMember({"dmy", "mdy", "ymd"}));
    option("--first-year", &options_.choices.rules.first_year,
           "The earliest year that two digits can mean, such as 1950")
        ->check(CLI::Range(1000, 9000));
    option("--null", &options_.choices.rules.nulls, "A word that means NULL; may be repeated");
    option("--text", &options_.choices.text_columns, "Columns to take as written")->delimiter(',');
    option("--number", &options_.choices.number_columns, "Columns that hold numbers, not codes")
        ->delimiter(',');
    connection_.Describe(command);
    return command;
  }

  int Run() override {
    if (separator_ == "tab" || separator_ == "\\t") separator_ = "\t";
    if (separator_ == "none") separator_.assign(1, '\0');
    if (separator_.size() > 1 || separator_.find_first_of("\"\r\n") == 0) {
      return Refuse(absl::InvalidArgumentError("--separator takes one character, or tab, or none"));
    }
    if (!separator_.empty()) options_.layout.separator = separator_[0];
    if (!quotes_.empty()) options_.layout.quotes = quotes_ == "csv";
    for (const absl::string_view lines : skip_lines_) {
      const size_t dash = lines.find('-');
      LineRange& range = options_.layout.skip_lines.emplace_back();
      if (!absl::SimpleAtoi(lines.substr(0, dash), &range.first) ||
          !absl::SimpleAtoi(lines.substr(dash + 1), &range.last) || range.first == 0 ||
          range.last < range.first) {
        return Refuse(absl::InvalidArgumentError("--skip-lines takes lines such as 2,40-45"));
      }
    }
    for (const std::string& name : options_.choices.number_columns) {
      if (std::ranges::count(options_.choices.text_columns, name) > 0)
        return Refuse(absl::InvalidArgumentError("--text and --number both name " + name));
    }
    if (decimal_ == "point") options_.choices.numbers = Notation::kDecimalPoint;
    if (decimal_ == "comma") options_.choices.numbers = Notation::kDecimalComma;
    if (dates_ == "dmy") options_.choices.dates = Notation::kDayFirst;
    if (dates_ == "mdy") options_.choices.dates = Notation::kMonthFirst;
    if (dates_ == "ymd") options_.choices.dates = Notation::kYearFirst;
    const absl::StatusOr<std::unique_ptr<SqlClient>> client = connection_.Connect();
    return client.ok() ? RunImport(options_, client->get()) : Refuse(client.status());
  }

 private:
  ConnectionFlags connection_;
  ImportOptions options_;
  std::string separator_;
  std::string quotes_;
  std::vector<std::string> skip_lines_;
  std::string decimal_;
  std::string dates_;
};

}  // namespace

std::unique_ptr<Command> MakeImportCommand() { return std::make_unique<ImportCommand>(); }

}  // namespace cli
