// LineEditor: interactive line input with editing, history and completion (libedit).
#ifndef CLI_SHELL_LINE_EDITOR_H_
#define CLI_SHELL_LINE_EDITOR_H_

#include <cstdint>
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

  // Keeps the history in `history_file`, which several processes may share. Only one editor may
  // exist at a time.
  LineEditor(std::string history_file, Completer completer);
  ~LineEditor();
  LineEditor(const LineEditor&) = delete;
  LineEditor& operator=(const LineEditor&) = delete;

  enum class End : uint8_t { kLine, kInterrupted, kEnd };
  // Reads a line, without its newline. An entry from the history may have several lines. Returns
  // kInterrupted on Ctrl-C, and kEnd on Ctrl-D in an empty line.
  End Read(const std::string& prompt, std::string* line);
  // Adds a line to the history's open entry, exactly as it is. The file has it on return.
  void Remember(const std::string& line);
  // Closes the open entry, so that the arrow keys find it.
  void EndEntry();

 private:
  // Appends the open entry to the file, in place of its shorter version.
  void SaveEntry();

  const std::string history_file_;
  std::string entry_;
  std::string previous_entry_;
  // The bytes of the file that hold the open entry. The range is empty if there are none.
  int64_t saved_from_ = 0;
  int64_t saved_to_ = 0;
};

}  // namespace cli

#endif  // CLI_SHELL_LINE_EDITOR_H_
