// TokenReader: the tokens of a PL/pgSQL body, and the position of the compiler in them.
//
// Errors:      the reader keeps the first error, and is at the end of its input from then on. The
//              compiler goes on until its loops end, and asks for status() once.
#ifndef SQL_ENGINE_COMMANDS_PLPGSQL_TOKEN_READER_H_
#define SQL_ENGINE_COMMANDS_PLPGSQL_TOKEN_READER_H_

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "sql/engine/syntax/trees/expression.h"

namespace sql::plpgsql {

struct Token {
  enum class Kind : uint8_t { kWord, kQuoted, kParameter, kString, kSign, kEnd };

  Kind kind = Kind::kEnd;
  // A word in lower case, a quoted name without its quotes, and anything else as it is written.
  std::string text = {};
  size_t begin = 0;
  size_t end = 0;
  int line = 1;

  bool Is(absl::string_view word) const { return kind != Kind::kQuoted && text == word; }
  // Whether it can name a variable or a label.
  bool is_name() const;
};
using Tokens = absl::Span<const Token>;
using Words = std::initializer_list<absl::string_view>;

class TokenReader {
 public:
  // `source` must outlive the reader.
  explicit TokenReader(const std::string& source);

  const absl::Status& status() const { return status_; }
  int error_line() const { return error_line_; }
  // Keeps the error, if it is the first. Its position refers to the source.
  void Fail(absl::Status error);
  // These fail with 42601. The second adds "at or near" and the next token.
  void Reject(absl::string_view message, const Token& at);
  void RejectNext(absl::string_view message = "syntax error");

  const Token& Peek(size_t ahead = 0) const;
  const Token& Take();
  bool at_end() const { return Peek().kind == Token::Kind::kEnd; }
  bool Sees(Words words, size_t ahead = 0) const;
  bool Accept(absl::string_view word);
  void Expect(absl::string_view word);
  size_t position() const { return next_; }
  void Seek(size_t position) { next_ = position; }

  std::string TakeName();
  // Takes names that are joined by dots.
  syntax::Name TakeQualifiedName();
  // Takes a string literal, and returns its value.
  std::string TakeString();
  // Takes the tokens before the first of `ends` outside of brackets. There must be at least one.
  // `what` names them in errors, as in "expression".
  Tokens TakeUntil(Words ends, absl::string_view what);

  // These return a part of the source, with the comments in it.
  std::string TextOf(Tokens tokens) const;
  Tokens Since(size_t position) const;

 private:
  const std::string& source_;
  std::vector<Token> tokens_;  // The last one is of kind kEnd.
  size_t next_ = 0;
  absl::Status status_;
  int error_line_ = 1;
};

}  // namespace sql::plpgsql

#endif  // SQL_ENGINE_COMMANDS_PLPGSQL_TOKEN_READER_H_
