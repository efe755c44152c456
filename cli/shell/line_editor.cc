#include "cli/shell/line_editor.h"

#include <editline/readline.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <clocale>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <cwchar>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "cli/common/terminal.h"

namespace cli {
namespace {

constexpr int kHistoryMax = 2000;

// This state is global because libedit's callbacks take no context argument.
LineEditor::Completer completer;
std::vector<std::string> completions;
volatile std::sig_atomic_t line_interrupted = 0;

// Reads a character for libedit, or returns EOF after Ctrl-C. libedit's own reader misses a Ctrl-C
// that arrives together with a key, or between two keys. That key belongs to the next line.
int ReadCharacter(std::FILE* /*input*/) {
  constexpr int kLookMilliseconds = 100;
  std::mbstate_t state{};
  for (int width = TerminalWidth(); line_interrupted == 0;) {
    pollfd input{STDIN_FILENO, POLLIN, 0};
    const bool ready = poll(&input, 1, kLookMilliseconds) > 0;
    if (const int now = TerminalWidth(); std::exchange(width, now) != now) rl_resize_terminal();
    if (!ready || line_interrupted != 0) continue;
    char byte = 0;
    const ssize_t count = read(STDIN_FILENO, &byte, 1);
    if (count < 0 && (errno == EINTR || errno == EAGAIN)) continue;
    if (count != 1) break;
    wchar_t character = 0;
    const size_t length = std::mbrtowc(&character, &byte, 1, &state);
    if (length <= 1) return static_cast<int>(character);
    if (length != static_cast<size_t>(-1)) continue;
    // The bytes so far are not UTF-8, and are dropped. The last one may be a character itself.
    if (absl::ascii_isascii(static_cast<unsigned char>(byte))) return byte;
    state = {};
  }
  return EOF;
}

char* NextFound(const char*, int state) {
  static size_t next = 0;
  if (state == 0) next = 0;
  return next < completions.size() ? strdup(completions[next++].c_str()) : nullptr;
}

char** Complete(const char* word, int, int) {
  // The positions that libedit passes may count characters instead of bytes.
  const std::string line = rl_line_buffer;
  const size_t end = std::clamp<size_t>(rl_point, std::strlen(word), line.size());
  auto words = completer(line.substr(0, end - std::strlen(word)), word, line.substr(end));
  if (!words) return nullptr;
  completions = *std::move(words);
  // Disable the fallback to file name completion.
  rl_attempted_completion_over = 1;
  return completions.empty() ? nullptr : rl_completion_matches(word, NextFound);
}

// Encodes an entry as libedit does: one line, with octal escapes.
std::string HistoryLine(const std::string& entry) {
  std::string line;
  for (const char c : entry) {
    if (c == ' ' || c == '\\' || absl::ascii_iscntrl(c)) {
      absl::StrAppendFormat(&line, "\\%03o", static_cast<int>(c));
    } else {
      line.push_back(c);
    }
  }
  return line + "\n";
}

}  // namespace

LineEditor::LineEditor(std::string history_file, Completer with)
    : history_file_(std::move(history_file)) {
  completer = std::move(with);
  // Nodes speak UTF-8. In the C locale libedit would drop every character beyond ASCII.
  std::setlocale(LC_CTYPE, "C.UTF-8");
  rl_readline_name = "isochron";
  rl_basic_word_break_characters = " \t\n'(),=<>+*|;";
  rl_getc_function = ReadCharacter;
  rl_initialize();
  rl_attempted_completion_function = Complete;
  using_history();
  stifle_history(kHistoryMax);
  // Entries are only appended later. Start a new file here, or cut a long one.
  if (read_history(history_file_.c_str()) != 0 || history_length >= kHistoryMax)
    write_history(history_file_.c_str());
  if (const HIST_ENTRY* const last = history_get(history_base + history_length - 1))
    previous_entry_ = last->line;
}

LineEditor::~LineEditor() { completer = nullptr; }

LineEditor::End LineEditor::Read(const std::string& prompt, std::string* line) {
  line_interrupted = 0;
  struct sigaction action{};
  struct sigaction before{};
  // Omit SA_RESTART, so that Ctrl-C interrupts the blocking read.
  action.sa_handler = [](int) { line_interrupted = 1; };
  sigaction(SIGINT, &action, &before);
  char* const text = readline(prompt.c_str());
  sigaction(SIGINT, &before, nullptr);
  if (text == nullptr) return line_interrupted != 0 ? End::kInterrupted : End::kEnd;
  *line = text;
  std::free(text);
  return line_interrupted != 0 ? End::kInterrupted : End::kLine;
}

void LineEditor::Remember(const std::string& line) {
  if (entry_.empty() && absl::StripAsciiWhitespace(line).empty()) return;
  absl::StrAppend(&entry_, entry_.empty() ? "" : "\n", line);
  SaveEntry();
}

void LineEditor::EndEntry() {
  if (!entry_.empty() && entry_ != previous_entry_) {
    add_history(entry_.c_str());
    previous_entry_ = entry_;
  }
  entry_.clear();
  saved_from_ = saved_to_ = 0;
}

// The shell works without its history, so errors are not reported.
void LineEditor::SaveEntry() {
  const int file = open(history_file_.c_str(), O_WRONLY | O_APPEND | O_CLOEXEC);
  if (file < 0) return;
  flock(file, LOCK_EX);
  off_t end = lseek(file, 0, SEEK_END);
  // If another shell has written since, the shorter version stays.
  if (saved_from_ < saved_to_ && end == saved_to_ && ftruncate(file, saved_from_) == 0)
    end = saved_from_;
  const std::string line = entry_ == previous_entry_ ? "" : HistoryLine(entry_);
  saved_from_ = end;
  saved_to_ = end + write(file, line.data(), line.size());
  // A part of an entry could be another statement, such as a DELETE without its WHERE.
  if (saved_to_ - end != std::ssize(line) && ftruncate(file, end) == 0) saved_to_ = end;
  close(file);
}

}  // namespace cli
