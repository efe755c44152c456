// Tokenizer: splits a text into tokens, as the default parser of PostgreSQL does (manual, section
// 12.5). A hyphenated word and a URL are each followed by their parts.
#ifndef SQL_EXTENSIONS_SEARCH_TOKENIZER_H_
#define SQL_EXTENSIONS_SEARCH_TOKENIZER_H_

#include <cstddef>
#include <deque>
#include <optional>

#include "absl/strings/string_view.h"
#include "sql/engine/catalog/objects/text_search.h"

namespace sql::search {

struct Token {
  TokenKind kind;
  absl::string_view text;
};

class Tokenizer {
 public:
  // `text` must outlive the tokens.
  explicit Tokenizer(absl::string_view text) : text_(text) {}

  std::optional<Token> Next();

 private:
  absl::string_view text_;
  size_t at_ = 0;
  std::deque<Token> parts_;  // The parts of the last token.
  bool in_script_ = false;   // The contents of <script> and <style> are blank.
};

}  // namespace sql::search

#endif  // SQL_EXTENSIONS_SEARCH_TOKENIZER_H_
