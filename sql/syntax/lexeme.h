// A quick scanner for work that is done on every text. Unlike Tokenize(), it allocates nothing and
// finds no errors. Each character of an operator is a lexeme of its own.
#ifndef SQL_SYNTAX_LEXEME_H_
#define SQL_SYNTAX_LEXEME_H_

#include <cstdint>
#include <string_view>

#include "absl/strings/match.h"

namespace sql::syntax {

struct Lexeme {
  enum class Kind : uint8_t { kBlank, kWord, kQuotedName, kNumber, kString, kParameter, kSign };
  Kind kind = Kind::kBlank;  // A comment is a blank.
  std::string_view text = {};

  bool IsWord(const char* word) const {
    return kind == Kind::kWord && absl::EqualsIgnoreCase({text.data(), text.size()}, word);
  }
};

// `text` must not be empty. `last` is the lexeme before it, apart from blanks. It decides whether a
// minus belongs to a number.
Lexeme FirstLexeme(std::string_view text, const Lexeme& last);

}  // namespace sql::syntax

#endif  // SQL_SYNTAX_LEXEME_H_
