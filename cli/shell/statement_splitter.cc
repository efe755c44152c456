#include "cli/shell/statement_splitter.h"

#include <algorithm>
#include <optional>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"

namespace cli {
namespace {

bool IsNameStart(char c) { return absl::ascii_isalpha(c) || c == '_' || (c & 0x80) != 0; }
bool IsTagPart(char c) { return IsNameStart(c) || absl::ascii_isdigit(c); }
bool IsNamePart(char c) { return IsTagPart(c) || c == '$'; }

// Returns the index of the first character from `from` on for which `is_part` is false.
size_t EndOfRun(absl::string_view text, size_t from, bool (*is_part)(char)) {
  while (from < text.size() && is_part(text[from])) ++from;
  return from;
}

// Returns the dollar quote tag at the start of `text`, such as "$$" or "$body$", or "".
absl::string_view DollarTag(absl::string_view text) {
  const size_t end = text.size() > 1 && IsNameStart(text[1]) ? EndOfRun(text, 1, IsTagPart) : 1;
  return end < text.size() && text[end] == '$' ? text.substr(0, end + 1) : "";
}

bool CreatesRoutine(absl::string_view opening) {
  if (!absl::ConsumePrefix(&opening, "create ")) return false;
  absl::ConsumePrefix(&opening, "or replace ");
  return absl::StartsWith(opening, "function ") || absl::StartsWith(opening, "procedure ");
}

}  // namespace

void StatementSplitter::Feed(std::string line) {
  if (!empty()) buffer_.text.push_back('\n');
  line_ = std::move(line);
  at_ = 0;
  expanding_.clear();
}

StatementSplitter::Found StatementSplitter::Next(const Variables* variables) {
  while (at_ < line_.size()) {
    const absl::string_view text = rest();
    const bool outside = buffer_.inside == Inside::kNothing;
    if (outside && text[0] == '\\') {
      if (!absl::StartsWith(text, "\\;") && !absl::StartsWith(text, "\\:")) return Found::kCommand;
      // These two stand for their second character, without its meaning to the shell.
      if (text[1] == ';') buffer_.opening.clear();
      buffer_.text.push_back(text[1]);
      at_ += 2;
      continue;
    }
    if (outside && text[0] == ':' && variables != nullptr && Substitute(*variables)) continue;
    const size_t length = outside ? ScanOutside(text) : ScanInside(text);
    const bool blank = absl::ascii_isspace(text[0]) || absl::StartsWith(text, "--");
    if (!empty() || !blank) buffer_.text.append(text.data(), length);
    at_ += length;
    if (outside && text[0] == ';' && buffer_.parentheses == 0 && buffer_.blocks == 0)
      return Found::kStatement;
  }
  return Found::kEndOfLine;
}

bool StatementSplitter::Substitute(const Variables& variables) {
  const std::optional<VariableUse> use = variables.UseAt(rest());
  if (!use) return false;
  if (!use->plain) {
    buffer_.text += use->value;
    at_ += use->length;
    return true;
  }
  // The value is read like typed text, but a variable is not replaced within its own value.
  std::erase_if(expanding_, [this](const auto& one) { return rest().size() <= one.second; });
  if (std::ranges::any_of(expanding_, [&](const auto& one) { return one.first == use->name; }))
    return false;
  expanding_.emplace_back(use->name, rest().size() - use->length);
  line_.replace(at_, use->length, use->value);
  return true;
}

size_t StatementSplitter::ScanInside(absl::string_view text) {
  const auto closes_with = [&](absl::string_view end) -> size_t {
    if (!absl::StartsWith(text, end)) return 1;
    buffer_.inside = Inside::kNothing;
    return end.size();
  };
  switch (buffer_.inside) {
    case Inside::kEscapeQuote:
      if (text[0] == '\\') return std::min<size_t>(2, text.size());
      [[fallthrough]];
    case Inside::kQuote:
      return absl::StartsWith(text, "''") ? 2 : closes_with("'");
    case Inside::kName:
      return closes_with("\"");
    case Inside::kDollar:
      return closes_with(buffer_.tag);
    case Inside::kComment:
    case Inside::kNothing:
      break;
  }
  if (!absl::StartsWith(text, "/*") && !absl::StartsWith(text, "*/")) return 1;
  buffer_.comments += text[0] == '/' ? 1 : -1;
  if (buffer_.comments == 0) buffer_.inside = Inside::kNothing;
  return 2;
}

size_t StatementSplitter::ScanOutside(absl::string_view text) {
  const auto opens = [this](Inside inside, size_t length) {
    buffer_.inside = inside;
    return length;
  };
  if (absl::StartsWith(text, "--")) return std::min(text.find_first_of("\r\n"), text.size());
  if (absl::StartsWith(text, "::")) return 2;
  if (absl::StartsWith(text, "/*")) {
    buffer_.comments = 1;
    return opens(Inside::kComment, 2);
  }
  if (absl::StartsWithIgnoreCase(text, "e'")) return opens(Inside::kEscapeQuote, 2);
  if (text[0] == '\'') return opens(Inside::kQuote, 1);
  if (text[0] == '"') return opens(Inside::kName, 1);
  if (text[0] == '$' && !DollarTag(text).empty()) {
    buffer_.tag = std::string(DollarTag(text));
    return opens(Inside::kDollar, buffer_.tag.size());
  }
  if (absl::ascii_isdigit(text[0])) return EndOfRun(text, 1, IsTagPart);
  if (IsNameStart(text[0])) {
    const size_t length = EndOfRun(text, 1, IsNamePart);
    NoteWord(text.substr(0, length));
    return length;
  }
  if (text[0] == '(') ++buffer_.parentheses;
  if (text[0] == ')' && buffer_.parentheses > 0) --buffer_.parentheses;
  return 1;
}

void StatementSplitter::NoteWord(absl::string_view word) {
  const std::string lower = absl::AsciiStrToLower(word);
  if (std::ranges::count(buffer_.opening, ' ') < 4) absl::StrAppend(&buffer_.opening, lower, " ");
  if (buffer_.parentheses > 0 || !CreatesRoutine(buffer_.opening)) return;
  if (lower == "begin" || (lower == "case" && buffer_.blocks > 0)) ++buffer_.blocks;
  if (lower == "end" && buffer_.blocks > 0) --buffer_.blocks;
}

std::string StatementSplitter::Take() {
  return std::string(absl::StripTrailingAsciiWhitespace(std::exchange(buffer_, {}).text));
}

char StatementSplitter::waits_for() const {
  switch (buffer_.inside) {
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
  return buffer_.parentheses > 0 ? '(' : '-';
}

}  // namespace cli
