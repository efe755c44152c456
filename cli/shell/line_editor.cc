#include "cli/shell/line_editor.h"

#include <editline/readline.h>

#include <algorithm>
#include <clocale>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <utility>

namespace cli {
namespace {

constexpr int kHistoryMax = 2000;

// This state is global because libedit's callbacks take no context argument.
LineEditor::Completer completer;
std::vector<std::string> completions;
volatile std::sig_atomic_t line_interrupted = 0;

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

}  // namespace

LineEditor::LineEditor(std::string history_file, Completer with)
    : history_file_(std::move(history_file)) {
  completer = std::move(with);
  // Nodes speak UTF-8. In the C locale libedit would drop every character beyond ASCII.
  std::setlocale(LC_CTYPE, "C.UTF-8");
  rl_readline_name = "isochron";
  rl_basic_word_break_characters = " \t\n'(),=<>+*|;";
  rl_initialize();
  rl_attempted_completion_function = Complete;
  using_history();
  stifle_history(kHistoryMax);
  if (!history_file_.empty()) read_history(history_file_.c_str());
}

LineEditor::~LineEditor() {
  if (!history_file_.empty()) write_history(history_file_.c_str());
  completer = nullptr;
}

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

void LineEditor::Remember(const std::string& statement) {
  std::string one_line = statement;
  std::replace(one_line.begin(), one_line.end(), '\n', ' ');
  const HIST_ENTRY* const last = history_get(history_base + history_length - 1);
  if (last != nullptr && one_line == last->line) return;
  add_history(one_line.c_str());
}

}  // namespace cli
