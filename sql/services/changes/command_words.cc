#include "sql/services/changes/command_words.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "sql/engine/types/error.h"

namespace sql::changes {
namespace {

constexpr absl::string_view kWordEnds = " \t\r\n(),;'\"";

bool StartsWithQuote(absl::string_view text) {
  return !text.empty() && (text[0] == '"' || text[0] == '\'');
}

// A quote that is never closed is a word by itself.
size_t LengthOfWord(absl::string_view text) {
  if (!StartsWithQuote(text)) return std::max<size_t>(1, text.find_first_of(kWordEnds));
  size_t length = 0;
  while (length < text.size() && text[length] == text[0]) {
    const size_t closing = text.find(text[0], length + 1);
    if (closing == absl::string_view::npos) return 1;
    length = closing + 1;
  }
  return length;
}

}  // namespace

void CommandWords::Advance() {
  rest_ = absl::StripLeadingAsciiWhitespace(rest_);
  word_ = rest_.substr(0, LengthOfWord(rest_));
  rest_.remove_prefix(word_.size());
}

bool CommandWords::Take(absl::string_view word) {
  if (!absl::EqualsIgnoreCase(word_, word)) return false;
  Advance();
  return true;
}

absl::Status CommandWords::Expect(absl::string_view word) {
  return Take(word) ? absl::OkStatus() : Unexpected();
}

absl::StatusOr<std::string> CommandWords::TakeName() {
  if (word_.size() <= 1 && absl::StrContains(kWordEnds, word_)) return Unexpected();
  const absl::string_view word = word_;
  Advance();
  if (!StartsWithQuote(word)) return absl::AsciiStrToLower(word);
  return absl::StrReplaceAll(word.substr(1, word.size() - 2),
                             {{std::string(2, word[0]), word.substr(0, 1)}});
}

absl::Status CommandWords::End() {
  Take(";");
  return Expect("");
}

absl::Status CommandWords::Unexpected() const {
  return SqlError(sqlstate::kSyntaxError,
                  word_.empty() ? "syntax error at end of input"
                                : absl::StrCat("syntax error at or near \"", word_, "\""));
}

}  // namespace sql::changes
