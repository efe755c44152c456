#include "cli/import/record_reader.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "runtime/status_macros.h"

namespace cli {

absl::Status RecordReader::Read(SheetRow* record) {
  record->line = line_;
  record->cells.clear();
  do {
    RETURN_IF_ERROR(ReadField(&record->cells.emplace_back()));
  } while (absl::ConsumePrefix(&rest_, absl::string_view(&separator_, 1)));
  SkipLine();
  return absl::OkStatus();
}

void RecordReader::SkipLine() {
  rest_.remove_prefix(std::min(rest_.size(), rest_.find_first_of("\r\n")));
  absl::ConsumePrefix(&rest_, "\r");
  absl::ConsumePrefix(&rest_, "\n");
  ++line_;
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
  if (first < rest_.size() && rest_[first] == '"') {
    rest_.remove_prefix(first + 1);
    RETURN_IF_ERROR(ReadQuoted(cell));
  } else {
    const absl::string_view field = TakeUntilSeparator();
    cell->text = std::string(keep_spaces_ ? field : absl::StripAsciiWhitespace(field));
    if (cell->text.size() != field.size()) ++trimmed_;
  }
  if (!cell->text.empty()) cell->kind = Cell::Kind::kPlain;
  return absl::OkStatus();
}

absl::Status RecordReader::ReadQuoted(Cell* cell) {
  for (;;) {
    const size_t quote = rest_.find('"');
    if (quote == absl::string_view::npos) {
      return absl::InvalidArgumentError(
          absl::StrCat("line ", line_, " opens a quote that is never closed"));
    }
    cell->text.append(rest_.data(), quote);
    rest_.remove_prefix(quote + 1);
    if (!absl::ConsumePrefix(&rest_, "\"")) break;
    cell->text += '"';
  }
  if (!absl::StripAsciiWhitespace(TakeUntilSeparator()).empty()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "line ", line_, " has text after a closing quote; write a quote inside quotes as \"\""));
  }
  line_ += std::max(std::ranges::count(cell->text, '\n'), std::ranges::count(cell->text, '\r'));
  return absl::OkStatus();
}

}  // namespace cli
