// StatementSplitter: splits line-by-line input as psql does. A statement ends at a semicolon
// outside quotes, comments, parentheses and the body of a routine. A backslash outside quotes and
// comments starts a command. Variables are replaced there too.
#ifndef CLI_SHELL_STATEMENT_SPLITTER_H_
#define CLI_SHELL_STATEMENT_SPLITTER_H_

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "cli/shell/variables.h"

namespace cli {

class StatementSplitter {
 public:
  enum class Inside : uint8_t { kNothing, kQuote, kEscapeQuote, kName, kDollar, kComment };
  // The statement so far, and the constructs that are open at its end.
  struct Buffer {
    std::string text;
    Inside inside = Inside::kNothing;
    std::string tag;   // The tag of the open dollar quote, such as "$name$".
    int comments = 0;  // The nesting depth of block comments.
    int parentheses = 0;
    std::string opening;  // The first four words, in lower case, each followed by a space.
    int blocks = 0;       // The nesting depth of BEGIN and CASE in a routine's body.
  };

  // Starts on the next line, which has no line feed.
  void Feed(std::string line);

  enum class Found : uint8_t {
    kStatement,  // Take() returns it, with its semicolon.
    kCommand,    // rest() starts with it. Skip() it before the next call.
    kEndOfLine,
  };
  // Reads on in the line. If `variables` is null, none are replaced.
  Found Next(const Variables* variables);

  absl::string_view rest() const { return absl::string_view(line_).substr(at_); }
  void Skip(size_t bytes) { at_ += bytes; }

  const Buffer& buffer() const { return buffer_; }
  void Restore(Buffer buffer) { buffer_ = std::move(buffer); }
  // Whether no unfinished statement is buffered. Whitespace and line comments do not count.
  bool empty() const { return buffer_.text.empty(); }
  // Returns the buffered text and empties the buffer.
  std::string Take();

  // Returns the prompt character for the open construct: ' for a string, " for an identifier, $ for
  // a dollar quote, * for a comment, ( for a parenthesis, - for a statement, and = for none.
  char waits_for() const;

 private:
  // These return the length of the token at the start of `text`, and note what it opens or closes.
  size_t ScanInside(absl::string_view text);
  size_t ScanOutside(absl::string_view text);
  void NoteWord(absl::string_view word);
  // Replaces the variable at the start of rest(). Returns false if there is none.
  bool Substitute(const Variables& variables);

  Buffer buffer_;
  std::string line_;
  size_t at_ = 0;
  // The variables whose values are being read, each with the length of the line after its value.
  std::vector<std::pair<std::string, size_t>> expanding_;
};

}  // namespace cli

#endif  // CLI_SHELL_STATEMENT_SPLITTER_H_
