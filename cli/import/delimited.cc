// Finds the table in a CSV or TSV file: its separator, its header, and the rows around the data.
#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "cli/import/notations.h"
#include "cli/import/record_reader.h"
#include "cli/import/sheet.h"
#include "cli/import/text_file.h"
#include "runtime/status_macros.h"

namespace cli {

namespace {

size_t FilledCells(const SheetRow& row) {
  return row.cells.size() - std::ranges::count_if(row.cells, &Cell::empty);
}

// The first nonempty records of a file, as one separator splits them.
struct Sample {
  char separator = 0;
  std::vector<SheetRow> rows = {};
  size_t width = 1;     // The most frequent number of fields, among records with several.
  size_t agreeing = 0;  // The number of records with that width.
};

Sample TakeSample(absl::string_view text, char separator, size_t first_line) {
  constexpr size_t kSampleRows = 200;
  Sample sample{.separator = separator};
  std::map<size_t, size_t> widths;
  RecordReader reader(text, separator, /*keep_spaces=*/false);
  for (SheetRow row; !reader.at_end() && sample.rows.size() < kSampleRows;) {
    if (reader.line() < first_line || !reader.Read(&row).ok()) {
      reader.SkipLine();
    } else if (FilledCells(row) > 0) {
      ++widths[row.cells.size()];
      sample.rows.push_back(row);
    }
  }
  for (const auto& [width, count] : widths) {
    if (width == 1 || count < sample.agreeing) continue;
    sample.width = width;
    sample.agreeing = count;
  }
  return sample;
}

// Chooses the separator that gives most records the same width.
Sample ChooseSeparator(absl::string_view text, const DelimitedOptions& options) {
  // Excel's convention: a first line such as "sep=;" names the separator.
  const bool named = absl::StartsWithIgnoreCase(text, "sep=") && text.find_first_of("\r\n") == 5;
  const size_t first_line = std::max<size_t>(options.header_line, named ? 2 : 1);
  if (options.separator) return TakeSample(text, *options.separator, first_line);
  if (named) return TakeSample(text, text[4], first_line);
  Sample best = TakeSample(text, 0, first_line);
  for (const char separator : {'\t', ';', ',', '|'}) {
    Sample sample = TakeSample(text, separator, first_line);
    if (sample.agreeing == 0 ||
        (3 * sample.agreeing < sample.rows.size() && sample.rows[0].cells.size() == 1))
      continue;
    if (sample.agreeing > best.agreeing) best = std::move(sample);
  }
  return best;
}

// A title or comment leaves a column empty that most records fill. The first column does not count,
// because an index column often has no heading.
bool IsTitle(const SheetRow& row, const Sample& sample) {
  if (absl::StartsWith(row.cells[0].text, "#") && row.cells.size() != sample.width) return true;
  if (FilledCells(row) > 2) return false;
  for (size_t column = 1; column < sample.width; ++column) {
    const auto fills = [column](const SheetRow& one) {
      return column < one.cells.size() && !one.cells[column].empty();
    };
    const size_t filling = std::ranges::count_if(sample.rows, fills);
    if (!fills(row) && 2 * filling > sample.agreeing) return true;
  }
  return false;
}

// A total row has a label such as "Total", and otherwise only numbers.
bool IsTotal(const SheetRow& row) {
  constexpr std::array kLabels = {"total",  "totals", "grand total", "subtotal", "sum",  "summe",
                                  "gesamt", "totale", "totaal",      "somme",    "suma", "summa"};
  const auto label = std::ranges::find_if_not(row.cells, &Cell::empty);
  const auto is_label = [&](const char* word) {
    return absl::EqualsIgnoreCase(absl::StripSuffix(label->text, ":"), word);
  };
  return std::ranges::any_of(kLabels, is_label) &&
         std::all_of(label + 1, row.cells.end(), [](const Cell& cell) {
           return cell.empty() || ReadNumber(cell.text, '.') || ReadNumber(cell.text, ',');
         });
}

// The part of the file that holds the data.
struct TableBody {
  RecordReader start;
  DelimitedOptions options;
  std::vector<std::string> headings;
  size_t width = 0;              // The number of fields that each record must have.
  size_t end_line = ~size_t{0};  // The first line of the totals and footnotes.

  bool RepeatsHeader(const SheetRow& row) const {
    return width > 1 && std::ranges::equal(row.cells, headings, {}, &Cell::text);
  }
  absl::Status FindEnd(std::vector<std::string>* notes);
  absl::Status ForEachRow(const RowVisitor& visit) const;
};

absl::Status TableBody::FindEnd(std::vector<std::string>* notes) {
  constexpr size_t kFooterRowsMax = 5;
  RecordReader reader = start;
  std::map<size_t, std::string> footer;
  std::map<absl::string_view, size_t> counts;
  bool after_gap = false;
  for (SheetRow row; !reader.at_end();) {
    const absl::string_view text = reader.rest();
    RETURN_IF_ERROR(reader.Read(&row));
    const size_t filled = FilledCells(row);
    if (filled == 0 || RepeatsHeader(row)) {
      ++counts[filled == 0 ? "Empty rows that are skipped" : "Repeated headers that are skipped"];
      after_gap = filled == 0;
      continue;
    }
    const bool is_note = filled == 1 && (after_gap || !footer.empty()) && !row.cells[0].empty() &&
                         !IsNumberOrDate(row.cells[0].text);
    const bool is_fence = filled == 1 && row.cells[0].text == "```";  // It ends a Markdown block.
    if (width > 1 && !options.keep_totals && (is_note || is_fence || IsTotal(row))) {
      if (footer.size() <= kFooterRowsMax) footer[row.line] = Excerpt(text);
    } else {
      footer.clear();
    }
    after_gap = false;
  }
  if (footer.size() > kFooterRowsMax) footer.clear();
  for (const auto& [line, text] : footer) {
    end_line = std::min(end_line, line);
    notes->push_back(absl::StrCat(
        "Line ", line, " is skipped as a total or footnote (see --keep-totals): ", text));
  }
  if (reader.trimmed() > start.trimmed()) {
    counts["Values that lose the spaces around them (see --keep-spaces)"] =
        reader.trimmed() - start.trimmed();
  }
  for (const auto& [what, count] : counts) notes->push_back(absl::StrCat(what, ": ", count, "."));
  return absl::OkStatus();
}

absl::Status TableBody::ForEachRow(const RowVisitor& visit) const {
  RecordReader reader = start;
  for (SheetRow row; !reader.at_end() && reader.line() < end_line;) {
    RETURN_IF_ERROR(reader.Read(&row));
    if (FilledCells(row) == 0 || RepeatsHeader(row)) continue;
    while (row.cells.size() > headings.size() && row.cells.back().empty()) row.cells.pop_back();
    const bool is_short = row.cells.size() < width && !options.short_rows;
    if (is_short || row.cells.size() > headings.size()) {
      return absl::InvalidArgumentError(
          absl::StrCat("line ", row.line, " has ", row.cells.size(), " of ", width, " fields; ",
                       is_short ? "if the missing ones are the last, use --short-rows"
                                : "a value that contains the separator needs quotes"));
    }
    row.cells.resize(headings.size());
    RETURN_IF_ERROR(visit(row));
  }
  return absl::OkStatus();
}

absl::Status ReadHeader(TableBody* body) {
  SheetRow header;
  RETURN_IF_ERROR(body->start.Read(&header));
  for (Cell& cell : header.cells) {
    if (body->options.header_line == 0 && IsNumberOrDate(cell.text)) {
      return absl::InvalidArgumentError(
          absl::StrCat("line ", header.line, " should name the columns, but ", Excerpt(cell.text),
                       " looks like data; use --no-header, --header-line or --separator"));
    }
    if (!cell.empty()) body->width = body->headings.size() + 1;
    body->headings.push_back(std::move(cell.text));
  }
  return absl::OkStatus();
}

std::string DescribeSeparator(char separator) {
  if (separator == 0) return "one column";
  return separator == '\t' ? "separated by tabs" : "separated by " + Excerpt({&separator, 1});
}

}  // namespace

absl::StatusOr<Sheet> ReadDelimited(absl::string_view text, const DelimitedOptions& options) {
  const Sample sample = ChooseSeparator(text, options);
  const auto first = std::ranges::find_if(sample.rows, [&](const SheetRow& row) {
    return options.no_header || options.header_line != 0 || !IsTitle(row, sample);
  });
  if (first == sample.rows.end()) return absl::InvalidArgumentError("the file holds no table");
  Sheet sheet{.format = DescribeSeparator(sample.separator), .separator = sample.separator};
  TableBody body{.start = RecordReader(text, sample.separator, options.keep_spaces),
                 .options = options,
                 .headings = {}};
  for (; body.start.line() < first->line; body.start.SkipLine()) {
    if (body.start.rest().find_first_of("\r\n") == 0) continue;
    sheet.notes.push_back(
        absl::StrCat("Line ", body.start.line(),
                     " is skipped as a title (see --header-line): ", Excerpt(body.start.rest())));
  }
  if (options.no_header) {
    body.headings.resize(body.width = sample.width);
  } else {
    absl::StrAppend(&sheet.format, ", header in line ", first->line);
    RETURN_IF_ERROR(ReadHeader(&body));
  }
  RETURN_IF_ERROR(body.FindEnd(&sheet.notes));
  sheet.headings = body.headings;
  sheet.for_each_row = [body](const RowVisitor& visit) { return body.ForEachRow(visit); };
  return sheet;
}

}  // namespace cli
