#include "cli/shell/statement_splitter.h"

#include <utility>

#include "absl/strings/ascii.h"

namespace cli {
namespace {

bool IsNamePart(char c) {
  return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '_' || (c & 0x80) != 0;
}

// Returns the dollar quote tag at `i`, such as "$$" or "$body$", or "" if there is none.
absl::string_view DollarTag(absl::string_view line, size_t i) {
  if (i > 0 && IsNamePart(line[i - 1])) return "";
  size_t end = i + 1;
  while (end < line.size() && IsNamePart(line[end])) ++end;
  const bool is_tag =
      end < line.size() && line[end] == '$' &&
      !(end > i + 1 && absl::ascii_isdigit(static_cast<unsigned char>(line[i + 1])));
  return is_tag ? line.substr(i, end + 1 - i) : "";
}

}  // namespace

std::vector<std::string> StatementSplitter::Add(absl::string_view line) {
  std::vector<std::string> statements;
  size_t i = 0;
  while (i < line.size()) {
    const size_t next = Step(line, i);
    text_.append(line.data() + i, next - i);
    i = next;
    if (std::exchange(ended_, false)) statements.push_back(Take());
  }
  if (!empty()) text_.push_back('\n');
  return statements;
}

size_t StatementSplitter::Step(absl::string_view line, size_t i) {
  const absl::string_view rest = line.substr(i);
  switch (inside_) {
    case Inside::kNothing:
      return StepOutside(line, i);
    case Inside::kQuote:
      // A doubled quote needs no special case: it closes the string and opens it again.
      if (line[i] == '\'') inside_ = Inside::kNothing;
      return i + 1;
    case Inside::kEscapeQuote:
      if (line[i] == '\\' && rest.size() > 1) return i + 2;
      if (line[i] == '\'') inside_ = Inside::kNothing;
      return i + 1;
    case Inside::kName:
      if (line[i] == '"') inside_ = Inside::kNothing;
      return i + 1;
    case Inside::kDollar:
      if (rest.substr(0, tag_.size()) != tag_) return i + 1;
      inside_ = Inside::kNothing;
      return i + tag_.size();
    case Inside::kComment:
      if (rest.substr(0, 2) == "/*") return ++comments_, i + 2;
      if (rest.substr(0, 2) != "*/") return i + 1;
      if (--comments_ == 0) inside_ = Inside::kNothing;
      return i + 2;
  }
  return i + 1;
}

size_t StatementSplitter::StepOutside(absl::string_view line, size_t i) {
  const absl::string_view rest = line.substr(i);
  if (rest.substr(0, 2) == "--") return line.size();
  if (rest.substr(0, 2) == "/*") {
    inside_ = Inside::kComment;
    comments_ = 1;
    return i + 2;
  }
  switch (line[i]) {
    case '\'': {
      const bool escapes = i > 0 && (line[i - 1] == 'e' || line[i - 1] == 'E') &&
                           (i < 2 || !IsNamePart(line[i - 2]));
      inside_ = escapes ? Inside::kEscapeQuote : Inside::kQuote;
      break;
    }
    case '"':
      inside_ = Inside::kName;
      break;
    case '$': {
      const absl::string_view tag = DollarTag(line, i);
      if (tag.empty()) break;
      tag_ = std::string(tag);
      inside_ = Inside::kDollar;
      return i + tag.size();
    }
    case '(':
      ++parentheses_;
      break;
    case ')':
      if (parentheses_ > 0) --parentheses_;
      break;
    case ';':
      ended_ = parentheses_ == 0;
      break;
    default:
      break;
  }
  return i + 1;
}

size_t StatementSplitter::FindCommand(absl::string_view line) const {
  StatementSplitter scanner;
  scanner.inside_ = inside_;
  scanner.tag_ = tag_;
  scanner.comments_ = comments_;
  for (size_t i = 0; i < line.size(); i = scanner.Step(line, i)) {
    if (line[i] == '\\' && scanner.inside_ == Inside::kNothing) return i;
  }
  return absl::string_view::npos;
}

bool StatementSplitter::empty() const {
  return inside_ == Inside::kNothing && absl::StripAsciiWhitespace(text_).empty();
}

std::string StatementSplitter::Take() {
  inside_ = Inside::kNothing;
  comments_ = 0;
  parentheses_ = 0;
  const std::string text = std::exchange(text_, "");
  return std::string(absl::StripAsciiWhitespace(text));
}

char StatementSplitter::waits_for() const {
  switch (inside_) {
    case Inside::kQuote:
    case Inside::kEscapeQuote:
      return '\'';
    case Inside::kName:
      return '"';
    case Inside::kDollar:
      return '$';
    case Inside::kComment:
      return '*';
    case Inside::kNothing:
      break;
  }
  if (empty()) return '=';
  return parentheses_ > 0 ? '(' : '-';
}

}  // namespace cli
