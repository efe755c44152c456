#include "cli/import/table_sample.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "cli/import/record_reader.h"
#include "cli/import/text_file.h"

namespace cli {

namespace {

absl::string_view CellText(const SheetRow& row, size_t column) {
  return column < row.cells.size() ? absl::string_view(row.cells[column].text) : "";
}

// Whether the row is a comment, or a labelled value such as "Account:;Main".
bool IsRemark(const SheetRow& row) {
  const auto is_label = [](const Cell& cell) { return absl::EndsWith(cell.text, ":"); };
  return StartsLikeComment(row) ||
         (is_label(row.cells[0]) && (row.cells.size() == 1 || !is_label(row.cells[1])));
}

// Returns 0 unless `text` is a year.
int YearIn(absl::string_view text) {
  int year = 0;
  return text.size() == 4 && absl::SimpleAtoi(text, &year) && year >= 1800 && year <= 2100 ? year
                                                                                           : 0;
}

bool IsBracketed(absl::string_view text) {
  return text.size() > 2 && ((text.front() == '(' && text.back() == ')') ||
                             (text.front() == '[' && text.back() == ']'));
}

// Units are short, as in "kg" and "degC", or have signs, as in "m/s" and "%".
bool LooksLikeUnit(absl::string_view text) {
  if (IsBracketed(text)) return true;
  if (std::ranges::all_of(text, absl::ascii_isalpha))
    return text.size() <=
           (absl::ascii_islower(text[0]) ? 4 : (absl::ascii_isupper(text.back()) ? 3 : 2));
  return text.size() <= 12 && !absl::StrContains(text, ' ') &&
         (absl::ascii_isalpha(text[0]) || std::ranges::none_of(text, absl::ascii_isdigit));
}

// Returns "a-9" for "AB-123".
std::string PatternOf(absl::string_view text) {
  std::string pattern;
  for (const char c : text) {
    const char kind = absl::ascii_isdigit(c) ? '9' : (absl::ascii_ispunct(c) ? c : 'a');
    if (pattern.empty() || pattern.back() != kind) pattern += kind;
  }
  return pattern;
}

}  // namespace

bool StartsLikeComment(const SheetRow& row) {
  const Cell& first = row.cells[0];
  return !first.quoted &&
         (absl::StartsWith(first.text, "# ") || absl::StartsWith(first.text, "##"));
}

TableSample::TableSample(absl::string_view text, const LayoutOptions& options, size_t first_line) {
  constexpr size_t kSampleRows = 200;
  LayoutOptions trimming = options;
  trimming.keep_spaces = false;
  RecordReader reader(text, trimming);
  size_t comments = 0;  // A long comment must not use up the sample.
  for (SheetRow row; !reader.at_end() && rows_.size() - comments < kSampleRows;) {
    if (reader.line() < first_line || !reader.Read(&row).ok()) {
      reader.SkipLine();
    } else if (row.filled() > 0) {
      if (comments == rows_.size() && comments < 10 * kSampleRows && StartsLikeComment(row))
        ++comments;
      rows_.push_back(row);
    }
  }
  MeasureRows();
  for (size_t column = 0; column < width_; ++column) forms_.push_back(FormOfColumn(column));
  typed_columns_ = width_ - std::ranges::count(forms_, ValueForm::kText);
  const auto data = std::ranges::find_if(rows_, [this](const SheetRow& row) {
    const Likeness likeness = LikenessOf(row);
    return IsFull(row) && likeness.alike > likeness.unlike && !HasYearsAsHeadings(row);
  });
  if (data != rows_.end()) first_data_ = data - rows_.begin();
}

void TableSample::MeasureRows() {
  // For each width, the number of rows that are not remarks, and the number of all rows.
  std::map<size_t, std::pair<size_t, size_t>> counts;
  for (const SheetRow& row : rows_) {
    if (row.cells.size() == 1) continue;
    counts[row.cells.size()].first += IsRemark(row) ? 0 : 1;
    ++counts[row.cells.size()].second;
  }
  std::pair<size_t, size_t> most;
  for (const auto& [width, count] : counts) {
    if (count < most) continue;
    most = count;
    width_ = width;
  }
  agreeing_ = most.second;
  std::vector<size_t> filled;
  for (size_t i = 0; i < rows_.size(); ++i) {
    if (rows_[i].cells.size() == width_) filled.push_back(rows_[i].filled());
    if (i == 0) continue;
    const size_t distance = rows_[i].line - rows_[i - 1].line;
    spacing_ = i == 1 ? distance : std::min(spacing_, distance);
  }
  std::ranges::sort(filled);
  if (!filled.empty()) usual_filled_ = filled[filled.size() / 2];
}

// Whether the row has enough values to be the header or a typical row.
bool TableSample::IsFull(const SheetRow& row) const {
  const size_t filled = row.filled();
  return !IsRemark(row) && filled >= std::min<size_t>(usual_filled_, 3) &&
         2 * filled > usual_filled_;
}

// A column has a form if most values have it, from the first such value down.
ValueForm TableSample::FormOfColumn(size_t column) const {
  std::vector<ValueForm> forms;
  for (const SheetRow& row : rows_) {
    const ValueForm form = IsFull(row) ? FormOfValue(CellText(row, column)) : ValueForm::kMissing;
    if (form != ValueForm::kMissing) forms.push_back(form);
  }
  ValueForm best = ValueForm::kText;
  ptrdiff_t most = 0;
  for (const ValueForm form :
       {ValueForm::kNumber, ValueForm::kDate, ValueForm::kBoolean, ValueForm::kCode}) {
    const ptrdiff_t count = std::ranges::count(forms, form);
    if (count <= most || 2 * count <= forms.end() - std::ranges::find(forms, form)) continue;
    best = form;
    most = count;
  }
  return best;
}

TableSample::Likeness TableSample::LikenessOf(const SheetRow& row) const {
  Likeness likeness;
  for (size_t column = 0; column < width_; ++column) {
    if (forms_[column] == ValueForm::kText) continue;
    const ValueForm form = FormOfValue(CellText(row, column));
    if (form != ValueForm::kMissing) ++(form == forms_[column] ? likeness.alike : likeness.unlike);
  }
  return likeness;
}

// Whether the row's numbers are a series of years, above columns that do not hold years.
bool TableSample::HasYearsAsHeadings(const SheetRow& row) const {
  std::vector<int> years;
  bool above_integers = false;
  for (size_t column = 0; column < row.cells.size(); ++column) {
    if (FormOfValue(row.cells[column].text) != ValueForm::kNumber) continue;
    const int year = YearIn(row.cells[column].text);
    if (year == 0 ||
        (!years.empty() && (year == years.back() || std::abs(year - years.back()) > 25)))
      return false;
    years.push_back(year);
    size_t below = 0;
    size_t years_below = 0;
    for (const SheetRow& other : rows_) {
      if (other.line <= row.line) continue;
      const absl::string_view text = CellText(other, column);
      ++below;
      years_below += YearIn(text) != 0 ? 1 : 0;
      above_integers |= !text.empty() && std::ranges::all_of(text, absl::ascii_isdigit);
    }
    if (2 * years_below >= below) return false;
  }
  return years.size() > 1 || (years.size() == 1 && (!above_integers || LikenessOf(row).unlike > 0));
}

// The first column does not count, because an index column often has no heading.
bool TableSample::NamesTypedColumns(const SheetRow& row) const {
  for (size_t column = 1; column < width_; ++column) {
    if (forms_[column] != ValueForm::kText && CellText(row, column).empty()) return false;
  }
  const Likeness likeness = LikenessOf(row);
  return (likeness.alike == 0 && likeness.unlike > 0) || HasYearsAsHeadings(row);
}

// Whether there are more empty lines than usual between two rows.
bool TableSample::HasGap(size_t from, size_t to) const {
  return rows_[to].line - rows_[from].line > (to - from) * spacing_;
}

// A title has one or two cells. A header may lack some headings, as in "name,,city".
bool TableSample::IsSparseTitle(size_t index) const {
  const SheetRow& row = rows_[index];
  const size_t filled = row.filled();
  if (filled > 2 || filled >= usual_filled_) return false;
  if (filled == 1) return usual_filled_ > 2 || !row.cells[0].empty();
  const auto is_text = [](const Cell& cell) { return FormOfValue(cell.text) <= ValueForm::kText; };
  return row.cells.size() < width_ || HasGap(index, index + 1) ||
         !std::ranges::all_of(row.cells, is_text) ||
         (usual_filled_ >= 4 && CellText(row, usual_filled_ - 1).empty());
}

bool TableSample::IsAboveHeader(size_t index) const {
  const SheetRow& row = rows_[index];
  if (width_ > 1 && row.cells.size() == 1) return true;
  if (first_data_ && index + 1 >= *first_data_) return row.filled() == 1 && usual_filled_ > 2;
  if (width_ == 1) return StartsLikeComment(row);
  if (IsRemark(row) || IsSparseTitle(index)) return true;
  if (row.cells[0].text.starts_with('#') && row.cells.size() != width_) return true;
  // The row could be the header. It gives way only to a better one above the data.
  for (size_t later = index + 1; later < first_data_.value_or(0); ++later) {
    if (!NamesTypedColumns(rows_[later]) || IsRemark(rows_[later]) || IsUnits(later)) continue;
    if (!NamesTypedColumns(row) ||
        (row.cells.size() != width_ && rows_[later].cells.size() == width_))
      return true;
    // Headings of groups of columns leave cells empty that the row below them fills.
    const size_t index_column = row.cells[0].empty() ? 1 : 0;
    if (row.filled() + index_column < rows_[later].filled() && later + 1 == first_data_)
      return true;
    if (typed_columns_ >= 2 && (typed_columns_ == width_ || HasGap(index, later))) return true;
  }
  return false;
}

size_t TableSample::FindHeader() const {
  size_t index = 0;
  while (index + 1 < rows_.size() && IsAboveHeader(index)) ++index;
  return index;
}

bool TableSample::HasHeaderBelowFirstRow() const {
  const size_t header = FindHeader();
  return HasGap(0, header) || NamesTypedColumns(rows_[header]);
}

bool TableSample::IsUnits(size_t index) const {
  if (first_data_ != index + 1) return false;
  const SheetRow& row = rows_[index];
  // A dash is the unit of a plain number.
  const auto is_dash = [](const Cell& cell) { return cell.empty() || cell.text == "-"; };
  if (row.cells[0].empty() && std::ranges::all_of(row.cells, is_dash)) return true;
  size_t cells = 0;
  size_t units = 0;
  for (size_t column = 0; column < std::min(width_, row.cells.size()); ++column) {
    const std::string& text = row.cells[column].text;
    const ValueForm form = FormOfValue(text);
    if (form == ValueForm::kMissing) continue;
    if (form != ValueForm::kText || (forms_[column] == ValueForm::kText && !IsBracketed(text)))
      return false;
    // A word that occurs again in its column is a value.
    if (std::any_of(&row + 1, &rows_.back() + 1,
                    [&](const SheetRow& other) { return CellText(other, column) == text; }))
      return false;
    ++cells;
    units += LooksLikeUnit(text) ? 1 : 0;
  }
  const bool stands_out = cells > 1 || row.cells[0].empty() || IsBracketed(row.cells[0].text);
  return stands_out && units > 0 && 2 * units >= cells;
}

absl::Status TableSample::CheckHeader(size_t header, std::vector<std::string>* notes) const {
  const SheetRow& row = rows_[header];
  const bool years = HasYearsAsHeadings(row);
  for (size_t column = 0; column < row.cells.size(); ++column) {
    const ValueForm form = FormOfValue(row.cells[column].text);
    const bool like_column = form > ValueForm::kText && column < width_ && form == forms_[column];
    if (form == ValueForm::kNumber ? years : !like_column) continue;
    return absl::InvalidArgumentError(absl::StrCat(
        "line ", row.line, " should name the columns, but ", Excerpt(row.cells[column].text),
        " looks like data; use --no-header, --header-line or --separator"));
  }
  if (years || LikenessOf(row).unlike > 0 || header + 1 == rows_.size()) return absl::OkStatus();
  for (size_t column = 0; column < row.cells.size(); ++column) {
    const std::string& heading = row.cells[column].text;
    const std::string pattern = PatternOf(heading);
    const auto repeats = [&](const SheetRow& other) {
      return CellText(other, column) == heading &&
             !std::ranges::equal(other.cells, row.cells, {}, &Cell::text, &Cell::text);
    };
    const auto resembles = [&](const SheetRow& other) {
      return PatternOf(CellText(other, column)) == pattern;
    };
    if (heading.empty() ||
        !(std::any_of(&row + 1, &rows_.back() + 1, repeats) ||
          (absl::StrContains(pattern, '9') && std::all_of(&row + 1, &rows_.back() + 1, resembles))))
      continue;
    notes->push_back(absl::StrCat("Line ", row.line, " is taken as the header, but ",
                                  Excerpt(heading),
                                  " has the form of the values below it (see --no-header)."));
    break;
  }
  return absl::OkStatus();
}

}  // namespace cli
