#include "sql/engine/syntax/scanning/lexeme.h"

#include <algorithm>

#include "absl/strings/ascii.h"

namespace sql::syntax {

namespace {

bool IsDigitAt(std::string_view text, size_t at) {
  return at < text.size() && text[at] >= '0' && text[at] <= '9';
}

bool IsPartOfWord(char c) { return absl::ascii_isalnum(c) || c == '_' || (c & 0x80) != 0; }

size_t LengthOfComment(std::string_view text) {
  if (text[0] == '-') return text.find_first_of("\r\n");
  size_t end = 2;
  for (int open = 1; open > 0 && end < text.size();) {
    const std::string_view sign = text.substr(end, 2);
    const int change = sign == "/*" ? 1 : (sign == "*/" ? -1 : 0);
    open += change;
    end += change != 0 ? 2 : 1;
  }
  return end;
}

// The opening quote is at `start`.
size_t LengthOfQuoted(std::string_view text, size_t start, bool has_escapes) {
  const char* const data = text.data();
  for (size_t at = start + 1, size = text.size(); at < size; ++at) {
    if (has_escapes && data[at] == '\\') {
      ++at;
    } else if (data[at] == data[start]) {
      ++at;
      if (at == size || data[at] != data[start]) return at;
    }
  }
  return text.size();
}

size_t LengthOfNumber(std::string_view text) {
  size_t end = 1;
  while (IsDigitAt(text, end) || (end < text.size() && text[end] == '.')) ++end;
  if (end == text.size() || absl::ascii_tolower(text[end]) != 'e') return end;
  for (end += 2; IsDigitAt(text, end);) ++end;
  return end;
}

size_t LengthOfDollarQuoted(std::string_view text) {
  const std::string_view tag = text.substr(0, text.find('$', 1) + 1);
  const size_t closing = tag.empty() ? std::string_view::npos : text.find(tag, tag.size());
  return closing == std::string_view::npos ? text.size() : closing + tag.size();
}

// Whether a minus after `last` is the sign of a number.
bool ExpectsOperand(const Lexeme& last) {
  static constexpr const char* kWords[] = {"select", "between", "and", "when", "then", "else"};
  if (last.kind == Lexeme::Kind::kSign) return last.text != ")" && last.text != "]";
  return std::ranges::any_of(kWords, [&last](const char* word) { return last.IsWord(word); });
}

}  // namespace

Lexeme FirstLexeme(std::string_view text, const Lexeme& last) {
  using enum Lexeme::Kind;
  const char first = text[0];
  const char second = text.size() > 1 ? text[1] : '\0';
  if (absl::ascii_isspace(first)) return {kBlank, text.substr(0, 1)};
  if ((first == '-' && second == '-') || (first == '/' && second == '*'))
    return {kBlank, text.substr(0, LengthOfComment(text))};
  if (first == '\'' || first == '"')
    return {first == '"' ? kQuotedName : kString, text.substr(0, LengthOfQuoted(text, 0, false))};
  if (second == '\'' && absl::StrContains("bBeEnNxX", first))
    return {kString, text.substr(0, LengthOfQuoted(text, 1, first == 'e' || first == 'E'))};
  if (IsDigitAt(text, 0) ||
      (IsDigitAt(text, 1) && (first == '.' || (first == '-' && ExpectsOperand(last))))) {
    return {kNumber, text.substr(0, LengthOfNumber(text))};
  }
  if (first == '$' && !IsDigitAt(text, 1))
    return {kString, text.substr(0, LengthOfDollarQuoted(text))};
  if (first != '$' && !IsPartOfWord(first)) return {kSign, text.substr(0, 1)};
  size_t end = 1;
  while (end < text.size() && (IsPartOfWord(text[end]) || text[end] == '$')) ++end;
  return {first == '$' ? kParameter : kWord, text.substr(0, end)};
}

}  // namespace sql::syntax
