// LineEditor: interactive line input with editing, history and completion (libedit).
#ifndef CLI_SHELL_LINE_EDITOR_H_
#define CLI_SHELL_LINE_EDITOR_H_

#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace cli {

class LineEditor {
 public:
  // Returns the completions of `word`, given the rest of its line. Returns nullopt to complete a
  // file name.
  using Completer = std::function<std::optional<std::vector<std::string>>(
      const std::string& before, const std::string& word, const std::string& after)>;

  // Saves the history in `history_file`, unless that is empty. Only one editor may exist at a time.
  LineEditor(std::string history_file, Completer completer);
  ~LineEditor();
  LineEditor(const LineEditor&) = delete;
  LineEditor& operator=(const LineEditor&) = delete;

  enum class End : uint8_t { kLine, kInterrupted, kEnd };
  // Reads a line, without its newline. Returns kInterrupted on Ctrl-C, and kEnd on Ctrl-D in an
  // empty line.
  End Read(const std::string& prompt, std::string* line);
  // Adds a complete statement to the history.
  void Remember(const std::string& statement);

 private:
  const std::string history_file_;
};

}  // namespace cli

#endif  // CLI_SHELL_LINE_EDITOR_H_
