#include "cli/terminal/result_table.h"

#include <algorithm>
#include <cwchar>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "cli/common/printable.h"
#include "cli/terminal/result_json.h"

namespace cli {
namespace {

using Lines = std::vector<std::string>;

std::string TextOf(const std::optional<std::string>& value, const TableStyle& style) {
  return value ? *value : style.null_text;
}

// Appends `text`, padded to `width` cells.
void Pad(const std::string& text, int width, bool right, std::string* out) {
  const auto blanks = static_cast<size_t>(std::max(0, width - CellsOf(text)));
  if (right) out->append(blanks, ' ');
  out->append(text);
  if (!right) out->append(blanks, ' ');
}

std::string RowCount(size_t rows) {
  return absl::StrCat("(", rows, rows == 1 ? " row)" : " rows)");
}

int WidthOf(const Lines& lines) {
  int width = 0;
  for (const std::string& line : lines) width = std::max(width, CellsOf(line));
  return width;
}

// The lines of an aligned table, and the columns between them.
class Grid {
 public:
  enum Place : uint8_t { kTop, kMiddle, kBottom };

  Grid(std::vector<int> widths, const TableStyle& style)
      : widths_(std::move(widths)), border_(style.border), unicode_(style.unicode) {}

  std::string Rule(Place place) const {
    static constexpr const char* kJoints[][3] = {{"┌", "┬", "┐"}, {"├", "┼", "┤"}, {"└", "┴", "┘"}};
    const auto joint = [&](int i) { return unicode_ ? kJoints[place][i] : "+"; };
    Lines dashes;
    for (const int width : widths_) {
      std::string& dash = dashes.emplace_back();
      for (int i = border_ == 0 ? 0 : -2; i < width; ++i) dash += unicode_ ? "─" : "-";
    }
    const std::string rule = absl::StrJoin(dashes, border_ == 0 ? " " : joint(1));
    return border_ == 2 ? absl::StrCat(joint(0), rule, joint(2), "\n") : rule + "\n";
  }
  // The rule above or below the table, if it has a frame.
  std::string Frame(Place place) const { return border_ == 2 ? Rule(place) : ""; }

  std::string Header(const ResultTable& table) const {
    std::string line;
    for (size_t i = 0; i < widths_.size(); ++i) {
      const std::string& name = table.columns[i].name;
      line += Before(i);
      Pad(std::string((widths_[i] - CellsOf(name)) / 2, ' ') + name, widths_[i], false, &line);
      line += " ";
    }
    return absl::StrCat(line, border_ == 2 ? bar() : "", "\n");
  }

  // Draws one row, which may span several lines. A + marks a value that continues on the next line.
  void AppendRow(const std::vector<Lines>& cells, const ResultTable& table,
                 std::string* out) const {
    size_t height = 1;
    for (const Lines& lines : cells) height = std::max(height, lines.size());
    for (size_t line = 0; line < height; ++line) {
      std::string text;
      for (size_t i = 0; i < cells.size(); ++i) {
        text += Before(i);
        Pad(line < cells[i].size() ? cells[i][line] : "", widths_[i], table.columns[i].right,
            &text);
        text += line + 1 < cells[i].size() ? "+" : " ";
      }
      if (border_ == 2) text += bar();
      absl::StrAppend(out, text.substr(0, text.find_last_not_of(' ') + 1), "\n");
    }
  }

 private:
  const char* bar() const { return unicode_ ? "│" : "|"; }
  std::string Before(size_t column) const {
    if (border_ == 0) return "";
    return absl::StrCat(column > 0 || border_ == 2 ? bar() : "", " ");
  }

  const std::vector<int> widths_;
  const int border_;
  const bool unicode_;
};

// Returns the lines of each value, and widens `widths` to hold them.
std::vector<std::vector<Lines>> SplitValues(const ResultTable& table, const TableStyle& style,
                                            std::vector<int>* widths) {
  std::vector<std::vector<Lines>> rows;
  rows.reserve(table.rows.size());
  for (const auto& row : table.rows) {
    std::vector<Lines>& cells = rows.emplace_back();
    for (size_t i = 0; i < row.size(); ++i) {
      cells.push_back(absl::StrSplit(TextOf(row[i], style), '\n'));
      (*widths)[i] = std::max((*widths)[i], WidthOf(cells.back()));
    }
  }
  return rows;
}

bool ShowsTitle(const TableStyle& style) { return !style.only_rows && !style.title.empty(); }

std::string DrawAligned(const ResultTable& table, const TableStyle& style) {
  std::vector<int> widths;
  widths.reserve(table.columns.size());
  for (const ResultTable::Column& column : table.columns) widths.push_back(CellsOf(column.name));
  const std::vector<std::vector<Lines>> rows = SplitValues(table, style, &widths);
  const Grid grid(std::move(widths), style);
  std::string out;
  if (ShowsTitle(style)) {
    const int spare = WidestLine(grid.Rule(Grid::kMiddle)) - CellsOf(style.title);
    absl::StrAppend(&out, std::string(std::max(0, spare / 2), ' '), Printable(style.title), "\n");
  }
  if (!style.only_rows)
    absl::StrAppend(&out, grid.Frame(Grid::kTop), grid.Header(table), grid.Rule(Grid::kMiddle));
  for (const std::vector<Lines>& cells : rows) grid.AppendRow(cells, table, &out);
  out += grid.Frame(Grid::kBottom);
  if (!style.only_rows && style.row_count) absl::StrAppend(&out, RowCount(table.rows.size()), "\n");
  return out;
}

// Returns a table of two columns: the name and the value of each of the row's columns.
ResultTable RecordOf(const ResultTable& table, size_t row) {
  ResultTable record{.columns = {{}, {}}, .rows = {}};
  for (size_t i = 0; i < table.columns.size(); ++i)
    record.rows.push_back({table.columns[i].name, table.rows[row][i]});
  return record;
}

std::string DrawExpanded(const ResultTable& table, const TableStyle& style) {
  std::string out = ShowsTitle(style) ? Printable(style.title) + "\n" : "";
  const char* const bar = style.border == 0 ? " " : style.unicode ? " │ " : " | ";
  for (size_t row = 0; row < table.rows.size(); ++row) {
    if (!style.only_rows) absl::StrAppend(&out, "-[ RECORD ", row + 1, " ]", "\n");
    const ResultTable record = RecordOf(table, row);
    std::vector<int> widths = {0, 0};
    const std::vector<std::vector<Lines>> values = SplitValues(record, style, &widths);
    const Grid grid(widths, style);
    out += grid.Frame(Grid::kTop);
    for (size_t i = 0; i < values.size(); ++i) {
      if (style.border == 2) {
        grid.AppendRow(values[i], record, &out);
        continue;
      }
      for (size_t line = 0; line < values[i][1].size(); ++line) {
        Pad(line == 0 ? table.columns[i].name : "", widths[0], false, &out);
        absl::StrAppend(&out, bar, values[i][1][line], "\n");
      }
    }
    out += grid.Frame(Grid::kBottom);
  }
  if (table.rows.empty() && !style.only_rows && style.row_count)
    absl::StrAppend(&out, RowCount(0), "\n");
  return out;
}

// As in COPY, an empty text is quoted and NULL is not.
std::string CsvField(const std::string& value, const std::string& separator) {
  const bool quoted = value.empty() || value == "\\." ||
                      value.find_first_of(separator + "\"\r\n") != std::string::npos ||
                      value.front() == ' ' || value.back() == ' ';
  return quoted ? absl::StrCat("\"", absl::StrReplaceAll(value, {{"\"", "\"\""}}), "\"") : value;
}

// Draws the plain layout or CSV.
std::string DrawSeparated(const ResultTable& table, const TableStyle& style) {
  const bool csv = style.layout == TableStyle::Layout::kCsv;
  const bool expanded = style.expanded == TableStyle::Expanded::kOn;
  const auto field = [&](std::string* out, const std::optional<std::string>& value) {
    const std::string text = TextOf(value, style);
    *out += csv && (value || !text.empty()) ? CsvField(text, style.csv_separator) : text;
  };
  Lines records;
  const auto add = [&](const auto& values) {
    records.push_back(absl::StrJoin(values, csv ? style.csv_separator : style.separator, field));
  };
  if (!csv && ShowsTitle(style)) records.push_back(style.title);
  if (!expanded && !style.only_rows) {
    Lines names;
    for (const ResultTable::Column& column : table.columns) names.push_back(column.name);
    add(names);
  }
  for (size_t row = 0; row < table.rows.size(); ++row) {
    if (!expanded) {
      add(table.rows[row]);
      continue;
    }
    if (!csv && row > 0) records.emplace_back();
    std::ranges::for_each(RecordOf(table, row).rows, add);
  }
  if (!csv && !expanded && !style.only_rows && style.row_count)
    records.push_back(RowCount(table.rows.size()));
  if (records.empty()) return "";
  const std::string between = csv ? "\n" : style.record_separator;
  // As in psql, the output ends in a line feed, unless zero bytes separate the records.
  return absl::StrJoin(records, between) + (between == std::string(1, '\0') ? between : "\n");
}

}  // namespace

int WidestLine(const std::string& text) { return WidthOf(absl::StrSplit(text, '\n')); }

int CellsOf(const std::string& text) {
  // Nodes send UTF-8 regardless of the terminal's locale.
  static const locale_t utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  const locale_t before = uselocale(utf8);
  int cells = 0;
  std::mbstate_t state{};
  for (size_t i = 0; i < text.size();) {
    wchar_t character = 0;
    const size_t length = std::mbrtowc(&character, text.data() + i, text.size() - i, &state);
    if (length == 0 || length > text.size() - i) {
      // Invalid UTF-8 counts as one cell per byte.
      state = {};
      ++cells;
      ++i;
      continue;
    }
    cells += std::max(0, wcwidth(character));
    i += length;
  }
  uselocale(before);
  return cells;
}

ResultTable Escaped(ResultTable table) {
  for (ResultTable::Column& column : table.columns) column.name = Printable(column.name);
  for (auto& row : table.rows) {
    for (std::optional<std::string>& value : row) {
      if (value) value = Printable(*value);
    }
  }
  return table;
}

std::string Draw(const ResultTable& table, const TableStyle& style) {
  if (style.layout == TableStyle::Layout::kJson) return DrawJson(table);
  if (style.layout != TableStyle::Layout::kAligned) return DrawSeparated(table, style);
  const ResultTable escaped = Escaped(table);
  if (style.expanded == TableStyle::Expanded::kOn) return DrawExpanded(escaped, style);
  std::string aligned = DrawAligned(escaped, style);
  if (style.expanded == TableStyle::Expanded::kOff || WidestLine(aligned) <= style.width)
    return aligned;
  return DrawExpanded(escaped, style);
}

}  // namespace cli
