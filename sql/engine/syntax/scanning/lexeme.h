// A quick scanner for work that is done on every text. Unlike Tokenize(), it allocates nothing and
// finds no errors. Each character of an operator is a lexeme of its own.
#ifndef SQL_ENGINE_SYNTAX_SCANNING_LEXEME_H_
#define SQL_ENGINE_SYNTAX_SCANNING_LEXEME_H_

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

// Finds the places in ORDER BY and GROUP BY at which a number names a column.
class ColumnNumbers {
 public:
  // Call it with each lexeme that is no blank, and the one before. Returns whether `next` is at
  // such a place.
  bool Pass(const Lexeme& last, const Lexeme& next) {
    const bool begins_key = in_keys_ && (last.text == "," || last.IsWord("by"));
    in_keys_ = (next.text.size() == 2 && next.IsWord("by")) ||
               (in_keys_ && next.text != "(" && next.text != ")" && next.text != "[");
    return begins_key;
  }

 private:
  bool in_keys_ = false;
};

}  // namespace sql::syntax

#endif  // SQL_ENGINE_SYNTAX_SCANNING_LEXEME_H_
