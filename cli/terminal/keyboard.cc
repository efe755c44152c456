#include "cli/terminal/keyboard.h"

#include <poll.h>
#include <termios.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <cstdio>
#include <iostream>
#include <utility>

namespace cli {
namespace {

std::atomic<bool> typing_interrupted = false;

// Reads byte by byte, because a buffer would take the next lines of a paste from the line editor.
std::optional<std::string> ReadFromKeyboard() {
  std::string line;
  while (!typing_interrupted) {
    // Poll the flag, because the signal may go to another thread or arrive just before the wait.
    pollfd input{STDIN_FILENO, POLLIN, 0};
    if (poll(&input, 1, 100) <= 0) continue;
    char c = 0;
    if (read(STDIN_FILENO, &c, 1) != 1) break;
    if (c == '\n') return line;
    line.push_back(c);
  }
  return line.empty() ? std::nullopt : std::optional(line);
}

}  // namespace

bool HasKeyboard() { return isatty(STDIN_FILENO) == 1; }

absl::StatusOr<std::optional<std::string>> AskLine(const std::string& prompt) {
  if (!HasKeyboard()) {
    std::string line;
    return std::getline(std::cin, line) ? std::optional(line) : std::nullopt;
  }
  typing_interrupted = false;
  struct sigaction action{};
  struct sigaction before{};
  action.sa_handler = [](int) { typing_interrupted = true; };
  sigaction(SIGINT, &action, &before);
  std::fflush(stdout);
  std::fputs(prompt.c_str(), stderr);
  std::optional<std::string> line = ReadFromKeyboard();
  sigaction(SIGINT, &before, nullptr);
  if (!typing_interrupted) return line;
  std::fputs("\n", stderr);
  return absl::CancelledError("");
}

absl::StatusOr<std::string> AskSecretly(const std::string& prompt) {
  termios shown{};
  const bool hides = tcgetattr(STDIN_FILENO, &shown) == 0;
  termios hidden = shown;
  hidden.c_lflag = (hidden.c_lflag & ~static_cast<tcflag_t>(ECHO)) | ECHONL;
  if (hides) tcsetattr(STDIN_FILENO, TCSAFLUSH, &hidden);
  absl::StatusOr<std::optional<std::string>> line = AskLine(prompt);
  if (hides) tcsetattr(STDIN_FILENO, TCSANOW, &shown);
  if (!line.ok() || !line->has_value()) return absl::InvalidArgumentError("no password was typed");
  return **std::move(line);
}

}  // namespace cli
