// Finds the table in a CSV or TSV file: its separator, its use of quotes, and its header.
#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "cli/import/notations.h"
#include "cli/import/record_reader.h"
#include "cli/import/sheet.h"
#include "cli/import/table_body.h"
#include "cli/import/table_sample.h"
#include "cli/import/text_file.h"
#include "runtime/base/status_macros.h"

namespace cli {

namespace {

// Excel's convention: a first line such as "sep=;" names the separator.
bool NamesSeparator(absl::string_view text) {
  return absl::StartsWithIgnoreCase(text, "sep=") && text.find_first_of("\r\n") == 5;
}

// Whether the commas below a heading without any are those of "Smith, Ann" or of 1,5.
bool CommasAreInValues(const TableSample& split, const TableSample& whole) {
  if (split.rows()[0].cells.size() > 1 || split.HasHeaderBelowFirstRow()) return false;
  return std::ranges::all_of(whole.rows(), [](const SheetRow& row) {
    const std::string& text = row.cells[0].text;
    for (size_t at = text.find(','); at != std::string::npos; at = text.find(',', at + 1)) {
      if (text[at + 1] != ' ') return ReadNumber(text, ',').has_value();
    }
    return true;
  });
}

// Chooses the separator that gives most records the same width.
char ChooseSeparator(absl::string_view text, LayoutOptions options, size_t first_line) {
  if (NamesSeparator(text)) return text[4];
  options.separator = 0;
  const TableSample whole(text, options, first_line);
  char best = 0;
  size_t most = 0;
  for (const char separator : {'\t', ';', ',', '|'}) {
    options.separator = separator;
    const TableSample sample(text, options, first_line);
    const auto rows =
        sample.rows().size() - std::ranges::count_if(sample.rows(), StartsLikeComment);
    if (sample.agreeing() <= most ||
        (3 * sample.agreeing() < rows && sample.rows()[0].cells.size() == 1 &&
         !sample.HasHeaderBelowFirstRow()))
      continue;
    if (separator == ',' && !options.no_header && whole.rows().size() == sample.rows().size() &&
        CommasAreInValues(sample, whole))
      continue;
    best = separator;
    most = sample.agreeing();
  }
  return best;
}

// What the quotes of a file look like if they are read as in CSV.
struct QuoteSurvey {
  size_t malformed = 0;  // The line of the first record that cannot be read.
  size_t joining = 0;    // The line of the first record whose lines each look like a whole row.
  Witness quoted;
  bool in_header = false;
  bool needed = false;  // A quoted value has a separator, a quote or a line end.
  bool inside = false;  // An unquoted value has a quote.
};

QuoteSurvey SurveyQuotes(RecordReader reader, char separator, size_t width) {
  const std::string special = {separator, '"', '\r', '\n'};
  const auto is_whole_row = [&](absl::string_view line) {
    return static_cast<size_t>(std::ranges::count(line, separator)) + 1 == width;
  };
  QuoteSurvey survey;
  const size_t header_line = reader.line();
  for (SheetRow row; !reader.at_end();) {
    if (!reader.Read(&row).ok()) {
      survey.malformed = row.line;
      break;
    }
    if (!absl::StrContains(reader.record_text(), '"')) continue;
    const std::vector<absl::string_view> lines =
        absl::StrSplit(reader.record_text(), absl::ByAnyChar("\r\n"), absl::SkipEmpty());
    if (width > 1 && lines.size() > 1 && std::ranges::all_of(lines, is_whole_row)) {
      if (survey.joining == 0) survey.joining = row.line;
      continue;
    }
    for (const Cell& cell : row.cells) {
      if (cell.quoted) survey.quoted.Keep(row.line, cell.text);
      survey.in_header |= cell.quoted && row.line == header_line;
      (cell.quoted ? survey.needed : survey.inside) |=
          cell.text.find_first_of(special) != std::string::npos;
    }
  }
  return survey;
}

// Files with commas or semicolons have the quotes of CSV. Many files with tabs or bars have none,
// so that a quote in them is a part of the text.
bool ChooseQuotes(const QuoteSurvey& survey, char separator, std::vector<std::string>* notes) {
  const bool open = (separator == '\t' || separator == '|') && !survey.in_header && !survey.needed;
  const size_t witness = survey.joining != 0 ? survey.joining : survey.malformed;
  if (open && (witness != 0 || (survey.inside && survey.quoted))) {
    notes->push_back(absl::StrCat("Quotes such as that in line ",
                                  witness != 0 ? witness : survey.quoted.line,
                                  " are kept as a part of the values (see --quotes)."));
    return false;
  }
  if (survey.joining != 0) {
    notes->push_back(
        absl::StrCat("A quote in line ", survey.joining,
                     " joins lines that look like rows into one value (see --quotes)."));
  } else if (open && survey.quoted) {
    notes->push_back(absl::StrCat("Values lose the quotes around them (see --quotes). In line ",
                                  survey.quoted.line, ", ", Excerpt(survey.quoted.text),
                                  " becomes ", Excerpt(survey.quoted.text).substr(1)));
    notes->back().back() = '.';
  }
  return true;
}

size_t HeaderIn(const TableSample& sample, const LayoutOptions& options) {
  return options.no_header || options.header_line != 0 ? 0 : sample.FindHeader();
}

absl::string_view TextOfLine(RecordReader reader, size_t line) {
  while (reader.line() < line) reader.SkipLine();
  return reader.line_text();
}

// Fails if a line above the likely header could be a row, unless the user says that it is none. It
// could be one if it fills all fields, or has several values and follows a possible header.
absl::Status CheckTitles(const TableSample& sample, size_t header, const TableBody& body) {
  const std::vector<SheetRow>& rows = sample.rows();
  const auto fits = [&](size_t i) {
    return (rows[i].cells.size() >= sample.width() || body.options.short_rows) &&
           rows[i].filled() <= sample.width();
  };
  for (size_t i = 0; i < header; ++i) {
    const bool is_full = fits(i) && rows[i].filled() == sample.width();
    const bool follows_header = i > 0 && fits(i) && fits(i - 1);
    // An empty line ends the titles.
    const bool in_table = rows[header].line - rows[i].line == header - i &&
                          (rows[i].filled() > 1 || body.options.short_rows);
    if (!is_full && !(follows_header && in_table)) continue;
    const std::string doubt = absl::StrCat(rows[i].line, " may be a title, the header or data: ",
                                           Excerpt(TextOfLine(body.start, rows[i].line)));
    if (body.options.is_data && !body.options.is_data("Line " + doubt)) continue;
    return absl::InvalidArgumentError(
        absl::StrCat("line ", doubt, "; use --header-line ", rows[header].line, ", --header-line ",
                     rows[follows_header ? i - 1 : i].line, " or --no-header"));
  }
  return absl::OkStatus();
}

void SkipTitles(size_t end, TableBody* body, std::vector<std::string>* notes) {
  BodyLines titles;
  for (RecordReader& reader = body->start; reader.line() < end; reader.SkipLine()) {
    body->after_comments |= absl::StartsWith(reader.line_text(), "#");
    if (!reader.line_text().empty()) titles.push_back({reader.line(), reader.line_text()});
  }
  NoteLines(titles, "is skipped as a title (see --header-line)", notes);
}

absl::Status CheckLineExists(absl::string_view text, absl::string_view flag, size_t line) {
  RecordReader reader(text, {.separator = ','});
  while (!reader.at_end() && reader.line() <= line) reader.SkipLine();
  if (reader.line() > line) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      flag, " names line ", line, ", but the file ends with line ", reader.line() - 1));
}

absl::Status ReadHeader(const TableSample& sample, size_t index, TableBody* body, Sheet* sheet) {
  SheetRow header;
  RETURN_IF_ERROR(body->start.Read(&header));
  absl::StrAppend(&sheet->format, ", header in line ", header.line);
  if (body->options.header_line == 0) RETURN_IF_ERROR(sample.CheckHeader(index, &sheet->notes));
  for (Cell& cell : header.cells) {
    if (!cell.empty()) body->width = body->headings.size() + 1;
    body->headings.push_back(std::move(cell.text));
  }
  if (!sample.IsUnits(index + 1)) return absl::OkStatus();
  const size_t line = sample.rows()[index + 1].line;
  absl::Status settled = body->Skip({{line, TextOfLine(body->start, line), /*doubtful=*/true}},
                                    "the units of the columns", &sheet->notes);
  if (settled.ok()) return settled;
  return absl::InvalidArgumentError(
      absl::StrCat(settled.message(), "; if it is the header, use --header-line ", line));
}

std::string DescribeSeparator(char separator) {
  if (separator == 0) return "one column";
  return separator == '\t' ? "separated by tabs" : "separated by " + Excerpt({&separator, 1});
}

}  // namespace

absl::StatusOr<Sheet> ReadDelimited(absl::string_view text, const LayoutOptions& options) {
  if (!options.json_rows.empty()) return absl::InvalidArgumentError("--rows is for a JSON file");
  RETURN_IF_ERROR(CheckLineExists(text, "--header-line", options.header_line));
  const size_t first_line = std::max<size_t>(options.header_line, NamesSeparator(text) ? 2 : 1);
  LayoutOptions layout = options;
  if (!layout.separator) layout.separator = ChooseSeparator(text, options, first_line);
  const char separator = *layout.separator;
  Sheet sheet{.format = DescribeSeparator(separator), .separator = separator};
  for (const LineRange& range : options.skip_lines) {
    if (const absl::Status found = CheckLineExists(text, "--skip-lines", range.first);
        !found.ok()) {
      sheet.notes.push_back(absl::StrCat(found.message(), "."));
      break;
    }
  }
  TableSample sample(text, layout, first_line);
  if (sample.rows().empty()) return absl::InvalidArgumentError("the file holds no table");
  if (!layout.quotes && absl::StrContains(text, '"')) {
    RecordReader reader(text, layout);
    while (reader.line() < sample.rows()[HeaderIn(sample, layout)].line) reader.SkipLine();
    layout.quotes =
        ChooseQuotes(SurveyQuotes(reader, separator, sample.width()), separator, &sheet.notes);
    if (!*layout.quotes) sample = TableSample(text, layout, first_line);
  }
  TableBody body{.start = RecordReader(text, layout), .options = layout};
  const size_t header = HeaderIn(sample, layout);
  RETURN_IF_ERROR(CheckTitles(sample, header, body));
  // Without a header, a first record that is malformed must not pass for a title.
  SkipTitles(layout.no_header ? first_line : sample.rows()[header].line, &body, &sheet.notes);
  if (layout.no_header) {
    body.headings.resize(body.width = sample.width());
  } else {
    RETURN_IF_ERROR(ReadHeader(sample, header, &body, &sheet));
  }
  RETURN_IF_ERROR(body.FindOtherRows(sample, &sheet.notes));
  sheet.headings = body.headings;
  sheet.for_each_row = [body = std::move(body)](const RowVisitor& visit) {
    return body.ForEachRow(visit);
  };
  return sheet;
}

}  // namespace cli
