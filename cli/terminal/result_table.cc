#include "cli/terminal/result_table.h"

#include <algorithm>
#include <cwchar>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "cli/terminal/printable.h"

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

// Draws one row, which may span several lines. A + marks a value that continues on the next line.
void DrawRow(const std::vector<Lines>& cells, const std::vector<int>& widths,
             const ResultTable& table, std::string* out) {
  size_t height = 1;
  for (const Lines& lines : cells) height = std::max(height, lines.size());
  for (size_t line = 0; line < height; ++line) {
    std::string text;
    for (size_t i = 0; i < cells.size(); ++i) {
      if (i > 0) text += "|";
      text += " ";
      const bool there = line < cells[i].size();
      Pad(there ? cells[i][line] : "", widths[i], table.columns[i].right, &text);
      text += line + 1 < cells[i].size() ? "+" : " ";
    }
    const size_t last = text.find_last_not_of(' ');
    absl::StrAppend(out, text.substr(0, last == std::string::npos ? 0 : last + 1), "\n");
  }
}

std::string DrawAligned(const ResultTable& table, const TableStyle& style) {
  std::vector<int> widths;
  for (const ResultTable::Column& column : table.columns) widths.push_back(CellsOf(column.name));
  std::vector<std::vector<Lines>> rows;
  rows.reserve(table.rows.size());
  for (const auto& row : table.rows) {
    std::vector<Lines>& cells = rows.emplace_back();
    for (size_t i = 0; i < row.size(); ++i) {
      cells.push_back(absl::StrSplit(TextOf(row[i], style), '\n'));
      widths[i] = std::max(widths[i], WidthOf(cells.back()));
    }
  }
  std::string out;
  if (!style.only_rows) {
    std::string rule;
    for (size_t i = 0; i < widths.size(); ++i) {
      const std::string& name = table.columns[i].name;
      const auto spare = static_cast<size_t>(widths[i] - CellsOf(name));
      absl::StrAppend(&out, i == 0 ? " " : "| ", std::string(spare / 2, ' '), name,
                      std::string(spare - spare / 2, ' '), " ");
      absl::StrAppend(&rule, i == 0 ? "" : "+",
                      std::string(static_cast<size_t>(widths[i]) + 2, '-'));
    }
    absl::StrAppend(&out, "\n", rule, "\n");
  }
  for (const std::vector<Lines>& cells : rows) DrawRow(cells, widths, table, &out);
  if (!style.only_rows && style.row_count) absl::StrAppend(&out, RowCount(table.rows.size()), "\n");
  return out;
}

std::string DrawExpanded(const ResultTable& table, const TableStyle& style) {
  int width = 0;
  for (const ResultTable::Column& column : table.columns)
    width = std::max(width, CellsOf(column.name));
  std::string out;
  for (size_t row = 0; row < table.rows.size(); ++row) {
    if (!style.only_rows) absl::StrAppend(&out, "-[ RECORD ", row + 1, " ]", "\n");
    for (size_t i = 0; i < table.columns.size(); ++i) {
      Lines lines = absl::StrSplit(TextOf(table.rows[row][i], style), '\n');
      for (size_t line = 0; line < lines.size(); ++line) {
        Pad(line == 0 ? table.columns[i].name : "", width, false, &out);
        absl::StrAppend(&out, " | ", lines[line], "\n");
      }
    }
  }
  if (table.rows.empty() && !style.only_rows) absl::StrAppend(&out, RowCount(0), "\n");
  return out;
}

std::string DrawPlain(const ResultTable& table, const TableStyle& style) {
  std::string out;
  const auto add = [&](const Lines& values) {
    absl::StrAppend(&out, absl::StrJoin(values, style.separator), "\n");
  };
  if (!style.only_rows) {
    Lines names;
    for (const ResultTable::Column& column : table.columns) names.push_back(column.name);
    add(names);
  }
  for (const auto& row : table.rows) {
    Lines values;
    for (const auto& value : row) values.push_back(TextOf(value, style));
    add(values);
  }
  if (!style.only_rows) absl::StrAppend(&out, RowCount(table.rows.size()), "\n");
  return out;
}

// As in COPY, an empty text is quoted and NULL is not.
void AppendCsvField(std::string* out, const std::optional<std::string>& value) {
  if (!value) return;
  if (value->empty() || value == "\\." || value->find_first_of(",\"\r\n") != std::string::npos ||
      value->front() == ' ' || value->back() == ' ') {
    absl::StrAppend(out, "\"", absl::StrReplaceAll(*value, {{"\"", "\"\""}}), "\"");
  } else {
    *out += *value;
  }
}

std::string DrawCsv(const ResultTable& table, const TableStyle& style) {
  const auto name = [](std::string* out, const ResultTable::Column& column) {
    AppendCsvField(out, column.name);
  };
  std::string out = style.only_rows ? "" : absl::StrJoin(table.columns, ",", name) + "\n";
  for (const auto& row : table.rows)
    absl::StrAppend(&out, absl::StrJoin(row, ",", AppendCsvField), "\n");
  return out;
}

// Numbers keep all their digits. NaN and the infinities become strings.
std::string JsonValueOf(const ResultTable::Column& column,
                        const std::optional<std::string>& value) {
  if (!value) return "null";
  if (column.boolean) return value == "t" ? "true" : "false";
  if (column.json || (column.right && value->find_first_of("NI") == std::string::npos))
    return *value;
  return nlohmann::json(*value).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

std::string DrawJson(const ResultTable& table) {
  std::string out = "[";
  for (const auto& row : table.rows) {
    out += out.size() == 1 ? "{" : ",\n {";
    for (size_t i = 0; i < row.size(); ++i) {
      absl::StrAppend(&out, i == 0 ? "" : ", ", JsonValueOf({}, table.columns[i].name), ": ",
                      JsonValueOf(table.columns[i], row[i]));
    }
    out += "}";
  }
  return out + "]\n";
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
  switch (style.layout) {
    case TableStyle::Layout::kExpanded:
      return DrawExpanded(Escaped(table), style);
    case TableStyle::Layout::kPlain:
      return DrawPlain(table, style);
    case TableStyle::Layout::kCsv:
      return DrawCsv(table, style);
    case TableStyle::Layout::kJson:
      return DrawJson(table);
    case TableStyle::Layout::kAuto: {
      std::string aligned = DrawAligned(Escaped(table), style);
      return WidestLine(aligned) <= style.width ? aligned : DrawExpanded(Escaped(table), style);
    }
    case TableStyle::Layout::kAligned:
      break;
  }
  return DrawAligned(Escaped(table), style);
}

}  // namespace cli
