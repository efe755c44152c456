#include "cli/import/run_import.h"

#include <algorithm>
#include <cstdio>
#include <iostream>
#include <memory>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "cli/client/sql_client.h"
#include "cli/common/command.h"
#include "cli/common/printable.h"
#include "cli/common/terminal.h"
#include "cli/import/text_file.h"
#include "cli/terminal/progress_line.h"
#include "runtime/base/status_macros.h"

namespace cli {

namespace {

std::string TableNameFor(absl::string_view path) {
  path.remove_prefix(path.rfind('/') + 1);
  return SqlNameFor(path.substr(0, path.rfind('.')));
}

// Appends a row in the text format of COPY.
void AppendCopyRow(const ImportPlan& plan, const SheetRow& row, std::string* out) {
  for (const ImportColumn& column : plan.columns) {
    std::optional<std::string> value = column.ValueIn(row);
    if (value && value->find_first_of("\\\t\r\n") != std::string::npos) {
      absl::StrReplaceAll({{"\\", "\\\\"}, {"\t", "\\t"}, {"\r", "\\r"}, {"\n", "\\n"}}, &*value);
    }
    absl::StrAppend(out, value.value_or("\\N"), "\t");
  }
  out->back() = '\n';
}

bool UserAgrees(const std::string& question) {
  std::printf("%s [y/N] ", Printable(question).c_str());
  std::fflush(stdout);
  std::string answer;
  std::getline(std::cin, answer);
  return absl::StartsWithIgnoreCase(answer, "y");
}

void WarnOfFlagsForText(const LayoutOptions& layout, const Sheet& json) {
  for (const auto& [flag, idle] : {std::pair("--quotes", layout.quotes.has_value()),
                                   {"--keep-rows", layout.keep_rows},
                                   {"--keep-spaces", layout.keep_spaces},
                                   {"--no-header", json.objects && layout.no_header},
                                   {"--header-line", json.objects && layout.header_line != 0},
                                   {"--short-rows", json.objects && layout.short_rows}}) {
    if (idle) {
      std::fprintf(stderr, "WARNING: %s has no effect on JSON %s\n", flag,
                   json.objects ? "objects" : "arrays");
    }
  }
}

class Import {
 public:
  Import(const ImportOptions* options, SqlClient* client)
      : options_(*options),
        client_(*client),
        table_(options->table.empty() ? QuotedName(TableNameFor(options->file)) : options->table) {}

  absl::Status Run() {
    ASSIGN_OR_RETURN(file_, TextFile::Open(options_.file, options_.encoding));
    RETURN_IF_ERROR(ReadTable());
    std::vector<std::string> names;
    names.reserve(existing_.size());
    for (const ImportColumn& column : existing_) names.push_back(SqlNameFor(column.name));
    const bool json = !options_.layout.separator && LooksLikeJson(file_->text());
    const bool asks = !options_.yes && IsTerminal();
    LayoutOptions layout = options_.layout;
    if (asks)
      layout.is_data = [](const std::string& doubt) { return !UserAgrees(doubt + "\nSkip it?"); };
    ASSIGN_OR_RETURN(sheet_, json ? ReadJsonRows(file_->text(), options_.layout, names)
                                  : ReadDelimited(file_->text(), layout));
    if (json) WarnOfFlagsForText(options_.layout, sheet_);
    ASSIGN_OR_RETURN(plan_, PlanImport(sheet_, existing_, options_.choices));
    if (existing_.empty()) RETURN_IF_ERROR(NoteNamesThatNeedQuotes());
    std::fputs(Printable(Describe()).c_str(), stdout);
    std::fflush(stdout);
    if (options_.dry_run) return absl::OkStatus();
    if (asks && !UserAgrees("Import?")) return absl::CancelledError("nothing was imported");
    const Stopwatch watch;
    if (const absl::Status loaded = Load(); !loaded.ok()) return Explain(loaded);
    RETURN_IF_ERROR(client_.Ask("COMMIT").status());
    std::printf("Imported %zu row%s in %.1f s.\n", plan_.rows, plan_.rows == 1 ? "" : "s",
                watch.milliseconds() / 1000);
    return absl::OkStatus();
  }

 private:
  absl::Status ReadTable() {
    if (table_ == QuotedName("")) return absl::InvalidArgumentError("name the table with --table");
    ASSIGN_OR_RETURN(
        const ResultTable columns,
        client_.Ask(absl::StrCat("SELECT attname, format_type(atttypid, atttypmod), atttypid, "
                                 "atttypmod FROM pg_attribute WHERE attnum > 0 AND NOT "
                                 "attisdropped AND attrelid = to_regclass(",
                                 QuotedText(table_), ") ORDER BY attnum")));
    for (const auto& row : columns.rows) {
      ASSIGN_OR_RETURN(sql::Type base, BaseType(row[2].value_or(""), row[3].value_or("")));
      existing_.push_back(
          {.name = row[0].value_or(""), .type = row[1].value_or(""), .base_type = std::move(base)});
    }
    if (existing_.empty() || options_.primary_key.empty()) return absl::OkStatus();
    return absl::InvalidArgumentError(
        absl::StrCat("--primary-key is for a new table, but ", table_, " exists"));
  }

  // Looks through domains, and arrays of them, for the built-in type that reads the values.
  absl::StatusOr<sql::Type> BaseType(const std::string& oid_text, const std::string& modifier) {
    uint32_t oid = 0;
    if (!absl::SimpleAtoi(oid_text, &oid) || oid == 0) return sql::kTextType;
    if (std::optional<sql::Type> type = sql::TypeOfOid(oid)) {
      if (!sql::IsVector(*type) && !absl::SimpleAtoi(modifier, &type->modifier))
        type->modifier = -1;
      return *std::move(type);
    }
    ASSIGN_OR_RETURN(const ResultTable found,
                     client_.Ask(absl::StrCat(
                         "SELECT typbasetype, typtypmod, typelem FROM pg_type WHERE oid = ", oid)));
    if (found.rows.empty()) return sql::kTextType;
    const auto& row = found.rows[0];
    if (row[0] != "0") return BaseType(row[0].value_or(""), row[1].value_or(""));
    ASSIGN_OR_RETURN(sql::Type element, BaseType(row[2].value_or(""), modifier));
    if (element.array || element == sql::kTextType) return sql::kTextType;
    return sql::ArrayTypeOf(element);
  }

  // Without quotes, `SELECT user` returns the session's user, and `SELECT 2022` a number.
  absl::Status NoteNamesThatNeedQuotes() {
    ASSIGN_OR_RETURN(const ResultTable reserved,
                     client_.Ask("SELECT word FROM pg_get_keywords() WHERE catcode IN ('R', 'T')"));
    std::vector<std::string> names;
    for (const ImportColumn& column : plan_.columns) {
      const auto is_name = [&](const auto& row) { return row[0] == column.name; };
      if (absl::ascii_isdigit(column.name[0]) || std::ranges::any_of(reserved.rows, is_name))
        names.push_back(QuotedName(column.name));
    }
    if (names.empty()) return absl::OkStatus();
    plan_.notes.push_back(absl::StrCat(
        "In SQL, these column names need their double quotes: ", absl::StrJoin(names, ", "), "."));
    return absl::OkStatus();
  }

  // Returns the data row with this number, counted from 1.
  SheetRow RowNumber(size_t number) const {
    SheetRow found;
    sheet_
        .for_each_row([&](const SheetRow& row) {
          if (--number > 0) return absl::OkStatus();
          found = row;
          return absl::CancelledError();
        })
        .IgnoreError();
    return found;
  }

  std::string Describe() const {
    const SheetRow first = RowNumber(1);
    ResultTable table{
        .columns = {{"heading"}, {"column"}, {"type"}, {"first value"}, {"read with"}}, .rows = {}};
    for (const ImportColumn& column : plan_.columns) {
      const std::optional<std::string> value = column.ValueIn(first);
      table.rows.push_back({sheet_.headings[column.source], column.name, column.type,
                            value ? Excerpt(*value) : "NULL", column.remark});
    }
    std::string text = absl::StrCat(options_.file, ": ", file_->encoding(), ", ", sheet_.format,
                                    "\n\n", Draw(table, {.row_count = false}), "\n");
    for (const LineRange& range : options_.layout.skip_lines) {
      absl::StrAppend(&text, "Skipped by --skip-lines: ", range.first,
                      range.last == range.first ? "" : absl::StrCat(" to ", range.last), ".\n");
    }
    if (!file_->doubt().empty()) absl::StrAppend(&text, file_->doubt(), "\n");
    for (const std::string& note : sheet_.notes) absl::StrAppend(&text, note, "\n");
    for (const std::string& note : plan_.notes) absl::StrAppend(&text, note, "\n");
    return absl::StrCat(text, "Rows for the ", existing_.empty() ? "new" : "existing", " table ",
                        table_, ": ", plan_.rows,
                        sheet_.json ? ".\n" : ". Empty cells become NULL.\n");
  }

  absl::Status Load() {
    std::vector<std::string> names;
    std::vector<std::string> parts;
    for (const ImportColumn& column : plan_.columns) {
      names.push_back(QuotedName(column.name));
      parts.push_back(absl::StrCat(names.back(), " ", column.type));
    }
    if (std::vector<std::string> key = options_.primary_key; !key.empty()) {
      for (std::string& name : key) name = QuotedName(SqlNameFor(name));
      parts.push_back(absl::StrCat("PRIMARY KEY (", absl::StrJoin(key, ", "), ")"));
    }
    RETURN_IF_ERROR(client_.Ask("BEGIN").status());
    if (existing_.empty()) {
      RETURN_IF_ERROR(
          client_.Ask(absl::StrCat("CREATE TABLE ", table_, " (", absl::StrJoin(parts, ", "), ")"))
              .status());
    }
    ProgressLine progress;
    SqlHearer hearer;
    hearer.waiting = [&] { progress.Show("Writing"); };
    hearer.copy_in = [this](const CopySender& send) { return SendRows(send); };
    return client_.Run(
        absl::StrCat("COPY ", table_, " (", absl::StrJoin(names, ", "), ") FROM STDIN"), hearer);
  }

  absl::Status SendRows(const CopySender& send) const {
    ProgressLine progress;
    std::string data;
    size_t sent = 0;
    return sheet_.for_each_row([&](const SheetRow& row) {
      AppendCopyRow(plan_, row, &data);
      if (++sent < plan_.rows && data.size() < (64 << 10)) return absl::OkStatus();
      progress.Show(absl::StrCat(sent, " of ", plan_.rows, " rows"));
      return send(std::exchange(data, {}));
    });
  }

  // The server counts the rows that it was sent. The user needs the line of the file.
  absl::Status Explain(const absl::Status& error) const {
    const sql::ErrorReport report = sql::ReportOf(error);
    absl::string_view place = report.detail;
    std::string message = report.message;
    if (size_t row = 0; absl::ConsumePrefix(&place, "COPY, line ") &&
                        absl::SimpleAtoi(place.substr(0, place.find(',')), &row)) {
      message = absl::StrCat("line ", RowNumber(row).line,
                             absl::ClippedSubstr(place, place.find(',')), ": ", message);
    } else if (report.sqlstate == "08006") {
      message = "the connection was lost before the commit";
    } else if (!report.detail.empty()) {
      absl::StrAppend(&message, ": ", absl::StripSuffix(report.detail, "."));
    }
    return absl::AbortedError(absl::StrCat(message, "; nothing was imported"));
  }

  const ImportOptions& options_;
  SqlClient& client_;
  const std::string table_;
  std::unique_ptr<TextFile> file_;
  Sheet sheet_;
  std::vector<ImportColumn> existing_;
  ImportPlan plan_;
};

}  // namespace

int RunImport(const ImportOptions& options, SqlClient* client) {
  const absl::Status done = Import(&options, client).Run();
  if (done.ok()) return kExitOk;
  std::fputs(
      Printable(absl::StrCat("isochron: ", options.file, ": ", done.message(), "\n")).c_str(),
      stderr);
  return kExitFailed;
}

}  // namespace cli
