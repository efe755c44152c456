#include "cli/terminal/workbook.h"

#include <xlsxwriter.h>

#include <algorithm>
#include <cmath>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/time/civil_time.h"

namespace cli {
namespace {

// The limits of Excel.
constexpr size_t kSheetRowsMax = 1'048'576;
constexpr size_t kSheetColumnsMax = 16'384;
constexpr int kCellCharactersMax = 32'767;
constexpr int kCellDigitsMax = 15;

struct NumberCell {
  double value;
  std::string pattern;
};

std::optional<NumberCell> ExactCell(const std::string& text) {
  double value = 0;
  if (!absl::SimpleAtod(text, &value) || !std::isfinite(value)) return std::nullopt;
  const size_t point = text.find('.');
  const size_t places = point == std::string::npos ? 0 : text.size() - point - 1;
  // Zeros count at the end of an integer, but not at the end of a fraction.
  const std::string needed = places == 0 ? text : text.substr(0, text.find_last_not_of('0') + 1);
  const std::string digits =
      needed.substr(std::min(needed.find_first_not_of("-0."), needed.size()));
  constexpr size_t kPlacesMax = 30;
  if (std::ranges::count_if(digits, absl::ascii_isdigit) > kCellDigitsMax || places > kPlacesMax)
    return std::nullopt;
  return NumberCell{value, places == 0 ? "0" : "0." + std::string(places, '0')};
}

// A spreadsheet counts days. Programs disagree about those before March 1900.
std::optional<NumberCell> MomentCell(std::string text, bool has_time) {
  if (!has_time) text += " 00:00:00";
  absl::CivilSecond moment;
  if (text.size() != sizeof("2000-01-01 00:00:00") - 1 ||
      !absl::ParseCivilTime(text.replace(10, 1, "T"), &moment) || moment < absl::CivilDay(1900, 3))
    return std::nullopt;
  return NumberCell{static_cast<double>(moment - absl::CivilSecond(1899, 12, 30)) / 86400,
                    has_time ? "yyyy-mm-dd hh:mm:ss" : "yyyy-mm-dd"};
}

std::optional<NumberCell> NumberCellOf(ValueKind kind, const std::string& text) {
  if (kind == ValueKind::kExact) return ExactCell(text);
  if (kind == ValueKind::kDate || kind == ValueKind::kTimestamp)
    return MomentCell(text, kind == ValueKind::kTimestamp);
  double value = 0;
  if (kind != ValueKind::kFloat || !absl::SimpleAtod(text, &value) || !std::isfinite(value))
    return std::nullopt;
  return NumberCell{value, "General"};
}

// The format reads "_x0041_" as "A", unless the first underscore is itself written in that way.
std::string CellText(const std::string& text) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    const bool is_escape = text.compare(i, 2, "_x") == 0 && i + 6 < text.size() &&
                           text[i + 6] == '_' &&
                           std::ranges::all_of(text.substr(i + 2, 4), absl::ascii_isxdigit);
    out += text[i];
    if (is_escape) out += "x005F_";
  }
  return out;
}

absl::Status CheckFitsSheet(const ResultTable& table, size_t header_rows) {
  if (table.rows.size() + header_rows > kSheetRowsMax || table.columns.size() > kSheetColumnsMax) {
    return absl::InvalidArgumentError(absl::StrCat("a sheet holds at most ", kSheetRowsMax,
                                                   " rows and ", kSheetColumnsMax, " columns"));
  }
  const auto starts_character = [](char c) { return (c & 0xC0) != 0x80; };
  for (size_t row = 0; row < table.rows.size(); ++row) {
    for (size_t i = 0; i < table.columns.size(); ++i) {
      const std::string text = CellText(table.rows[row][i].value_or(""));
      if (std::ranges::count_if(text, starts_character) <= kCellCharactersMax) continue;
      return absl::InvalidArgumentError(
          absl::StrCat("column ", table.columns[i].name, " of row ", row + 1, " has more than the ",
                       kCellCharactersMax, " characters that a spreadsheet's cell holds"));
    }
  }
  return absl::OkStatus();
}

}  // namespace

Workbook::Workbook(std::string path) : path_(std::move(path)), book_(workbook_new(path_.c_str())) {}

Workbook::~Workbook() {
  if (book_ != nullptr) Close().IgnoreError();
}

lxw_format* Workbook::Format(const std::string& pattern) {
  lxw_format*& format = formats_[pattern];
  if (format == nullptr) {
    format = workbook_add_format(book_);
    format_set_num_format(format, pattern.c_str());
  }
  return format;
}

absl::Status Workbook::AddSheet(const ResultTable& table, bool with_header) {
  const lxw_row_t first = with_header ? 1 : 0;
  if (absl::Status fits = CheckFitsSheet(table, first); !fits.ok()) return fits;
  lxw_worksheet* const sheet = workbook_add_worksheet(book_, nullptr);
  lxw_format* const as_text = Format("@");
  if (with_header) worksheet_freeze_panes(sheet, 1, 0);
  for (size_t i = 0; i < table.columns.size(); ++i) {
    const ResultTable::Column& column = table.columns[i];
    const auto x = static_cast<lxw_col_t>(i);
    const ValueKind kind = column.array ? ValueKind::kText : column.kind;
    if (with_header) worksheet_write_string(sheet, 0, x, CellText(column.name).c_str(), as_text);
    size_t width = column.name.size();
    for (size_t row = 0; row < table.rows.size(); ++row) {
      const std::optional<std::string>& value = table.rows[row][i];
      if (!value) continue;
      const auto y = static_cast<lxw_row_t>(first + row);
      width = std::max(width, value->size());
      if (kind == ValueKind::kBoolean) {
        worksheet_write_boolean(sheet, y, x, value == "t" ? 1 : 0, nullptr);
      } else if (const std::optional<NumberCell> number = NumberCellOf(kind, *value)) {
        worksheet_write_number(sheet, y, x, number->value, Format(number->pattern));
      } else {
        worksheet_write_string(sheet, y, x, CellText(*value).c_str(), as_text);
      }
    }
    // A number that is wider than its column shows as ###.
    worksheet_set_column(sheet, x, x, std::clamp(static_cast<double>(width) + 2, 8.0, 60.0),
                         nullptr);
  }
  return absl::OkStatus();
}

absl::Status Workbook::Close() {
  const lxw_error error = workbook_close(std::exchange(book_, nullptr));
  if (error == LXW_NO_ERROR) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("cannot write ", path_, ": ", lxw_strerror(error)));
}

}  // namespace cli
