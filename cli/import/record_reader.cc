#include "cli/import/record_reader.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"

namespace cli {

RecordReader::RecordReader(absl::string_view text, const LayoutOptions& options)
    : rest_(text),
      separator_(*options.separator),
      quotes_(options.quotes.value_or(true)),
      keep_spaces_(options.keep_spaces),
      skip_lines_(options.skip_lines) {
  if (IsAtSkippedLine()) SkipLine();
}

absl::Status RecordReader::Read(SheetRow* record) {
  const absl::string_view start = rest_;
  record->line = line_;
  record->cells.clear();
  do {
    if (absl::Status read = ReadField(&record->cells.emplace_back()); !read.ok()) {
      rest_ = start;
      line_ = record->line;
      return read;
    }
  } while (absl::ConsumePrefix(&rest_, absl::string_view(&separator_, 1)));
  record_text_ = start.substr(0, start.size() - rest_.size());
  SkipLine();
  return absl::OkStatus();
}

bool RecordReader::IsAtSkippedLine() const {
  return !at_end() && std::ranges::any_of(skip_lines_, [this](const LineRange& range) {
    return range.first <= line_ && line_ <= range.last;
  });
}

void RecordReader::SkipLine() {
  do {
    rest_.remove_prefix(std::min(rest_.size(), rest_.find_first_of("\r\n")));
    absl::ConsumePrefix(&rest_, "\r");
    absl::ConsumePrefix(&rest_, "\n");
    ++line_;
  } while (IsAtSkippedLine());
}

absl::string_view RecordReader::TakeUntilSeparator() {
  const auto ends = [this](char c) { return c == separator_ || c == '\n' || c == '\r'; };
  const absl::string_view field =
      rest_.substr(0, std::ranges::find_if(rest_, ends) - rest_.begin());
  rest_.remove_prefix(field.size());
  return field;
}

absl::Status RecordReader::ReadField(Cell* cell) {
  const size_t first = separator_ == ' ' ? 0 : rest_.find_first_not_of(' ');
  if (quotes_ && first < rest_.size() && rest_[first] == '"') {
    cell->quoted = true;
    rest_.remove_prefix(first + 1);
    RETURN_IF_ERROR(ReadQuoted(cell));
  } else {
    const absl::string_view field = TakeUntilSeparator();
    cell->text = std::string(keep_spaces_ ? field : absl::StripAsciiWhitespace(field));
    if (cell->text.size() != field.size()) {
      ++trimmed_.count;
      trimmed_.first.Keep(line_, field);
    }
  }
  if (!cell->text.empty()) cell->kind = Cell::Kind::kPlain;
  return absl::OkStatus();
}

absl::Status RecordReader::ReadQuoted(Cell* cell) {
  for (;;) {
    const size_t quote = rest_.find('"');
    if (quote == absl::string_view::npos) {
      return absl::InvalidArgumentError(absl::StrCat(
          "line ", line_, " opens a quote that is never closed; close it, or use --quotes none"));
    }
    cell->text.append(rest_.data(), quote);
    rest_.remove_prefix(quote + 1);
    if (!absl::ConsumePrefix(&rest_, "\"")) break;
    cell->text += '"';
  }
  if (!absl::StripAsciiWhitespace(TakeUntilSeparator()).empty()) {
    return absl::InvalidArgumentError(absl::StrCat("line ", line_,
                                                   " has text after a closing quote; write a quote "
                                                   "inside quotes as \"\", or use --quotes none"));
  }
  line_ += std::max(std::ranges::count(cell->text, '\n'), std::ranges::count(cell->text, '\r'));
  return absl::OkStatus();
}

}  // namespace cli
