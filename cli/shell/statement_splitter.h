// StatementSplitter: splits line-by-line input into statements as psql does: at semicolons outside
// quotes, comments and parentheses.
#ifndef CLI_SHELL_STATEMENT_SPLITTER_H_
#define CLI_SHELL_STATEMENT_SPLITTER_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace cli {

class StatementSplitter {
 public:
  // Adds a line without its newline. Returns the statements that it completes, with their
  // semicolons.
  std::vector<std::string> Add(absl::string_view line);
  // Returns the position of the first backslash in `line` that is outside quotes and comments, or
  // npos.
  size_t FindCommand(absl::string_view line) const;

  const std::string& text() const { return text_; }
  // Whether no unfinished statement is buffered. Whitespace does not count.
  bool empty() const;
  // Returns the buffered text and resets the splitter.
  std::string Take();

  // Returns the prompt character for the open construct: ' for a string, " for an identifier, $ for
  // a dollar quote, * for a comment, ( for a parenthesis, - for a statement, and = for none.
  char waits_for() const;

 private:
  enum class Inside : uint8_t { kNothing, kQuote, kEscapeQuote, kName, kDollar, kComment };

  // Consumes the character or token at index `i`, and returns the index after it.
  size_t Step(absl::string_view line, size_t i);
  size_t StepOutside(absl::string_view line, size_t i);

  std::string text_;
  Inside inside_ = Inside::kNothing;
  std::string tag_;   // The tag of the open dollar quote, such as "$name$".
  int comments_ = 0;  // The nesting depth of block comments.
  int parentheses_ = 0;
  bool ended_ = false;  // The last character was a semicolon that ends a statement.
};

}  // namespace cli

#endif  // CLI_SHELL_STATEMENT_SPLITTER_H_
