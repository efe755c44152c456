#include "cli/common/terminal.h"

#include <poll.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <csignal>
#include <cstdio>
#include <cstdlib>

namespace cli {
namespace {

std::atomic<bool> interrupted = false;
std::atomic<bool> reload_asked = false;

void OnSignal(int signal) {
  interrupted = true;
  std::signal(signal, SIG_DFL);
}

void OnReloadSignal(int /*signal*/) { reload_asked = true; }

bool IsIgnored(int signal) {
  struct sigaction action{};
  return sigaction(signal, nullptr, &action) == 0 && action.sa_handler == SIG_IGN;
}

winsize Size() {
  winsize size{};
  if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0 || size.ws_col == 0 || size.ws_row == 0) {
    size.ws_col = 80;
    size.ws_row = 24;
  }
  return size;
}

// The bytes of `line` that fill at most `width` cells: escape sequences take none, a UTF-8
// character one.
std::string Cut(const std::string& line, int width) {
  int cells = 0;
  size_t i = 0;
  while (i < line.size()) {
    if (line[i] == '\x1b') {
      while (i < line.size() && line[i] != 'm') ++i;
      if (i < line.size()) ++i;
      continue;
    }
    if (++cells > width) break;
    do ++i;
    while (i < line.size() && (static_cast<unsigned char>(line[i]) & 0xc0) == 0x80);
  }
  return line.substr(0, i) + "\x1b[0m";
}

}  // namespace

bool IsTerminal() { return isatty(STDIN_FILENO) == 1 && isatty(STDOUT_FILENO) == 1; }

bool UsesTerminal() {
  return isatty(STDIN_FILENO) == 1 || isatty(STDOUT_FILENO) == 1 || isatty(STDERR_FILENO) == 1;
}

void WatchForInterrupts(HangUp hang_up) {
  for (const int signal : {SIGINT, SIGTERM, SIGHUP}) {
    const bool reloads = signal == SIGHUP && hang_up == HangUp::kAsksToReload;
    if (!IsIgnored(signal)) std::signal(signal, reloads ? OnReloadSignal : OnSignal);
  }
}

bool Interrupted() { return interrupted; }

bool ReloadAsked() { return reload_asked; }

void ClearReload() { reload_asked = false; }

bool Pause(runtime::Duration length) {
  // Omit SA_RESTART, so that Ctrl-C interrupts the sleep.
  struct sigaction action{};
  struct sigaction before{};
  action.sa_handler = [](int) {};
  sigaction(SIGINT, IsIgnored(SIGINT) ? nullptr : &action, &before);
  const int ended = poll(nullptr, 0, static_cast<int>(length / std::chrono::milliseconds(1)));
  sigaction(SIGINT, &before, nullptr);
  return ended == 0;
}

int TerminalWidth() { return Size().ws_col; }

int TerminalHeight() { return Size().ws_row; }

bool HasScreen(std::FILE* stream) {
  const char* const kind = std::getenv("TERM");
  return isatty(fileno(stream)) == 1 && kind != nullptr && std::string(kind) != "dumb";
}

std::string Styled(const std::string& text, const char* style, std::FILE* stream) {
  const char* const off = std::getenv("NO_COLOR");
  if (!HasScreen(stream) || (off != nullptr && *off != '\0')) return text;
  return std::string("\x1b[") + style + "m" + text + "\x1b[0m";
}

bool WaitForInterrupt(runtime::Duration at_most) {
  // Poll the flag, because the signal may go to another thread or arrive just before the sleep.
  constexpr runtime::Duration kLook = std::chrono::milliseconds(200);
  for (; !Interrupted() && at_most > runtime::Duration::zero(); at_most -= kLook) {
    poll(nullptr, 0, static_cast<int>(kLook / std::chrono::milliseconds(1)));
  }
  return Interrupted();
}

struct FullScreen::Saved {
  termios settings{};
};

FullScreen::FullScreen() : saved_(new Saved) {
  tcgetattr(STDIN_FILENO, &saved_->settings);
  termios raw = saved_->settings;
  raw.c_lflag &= ~static_cast<tcflag_t>(ICANON | ECHO);
  tcsetattr(STDIN_FILENO, TCSANOW, &raw);
  std::fputs("\x1b[?1049h\x1b[?25l", stdout);
}

FullScreen::~FullScreen() {
  std::fputs("\x1b[?25h\x1b[?1049l", stdout);
  std::fflush(stdout);
  tcsetattr(STDIN_FILENO, TCSANOW, &saved_->settings);
  delete saved_;
}

int FullScreen::width() const { return Size().ws_col; }
int FullScreen::height() const { return Size().ws_row; }

void FullScreen::Show(const std::vector<std::string>& lines) {
  const winsize size = Size();
  std::string frame = "\x1b[H";
  const size_t count = std::min<size_t>(lines.size(), size.ws_row);
  for (size_t i = 0; i < count; ++i) {
    frame += Cut(lines[i], size.ws_col) + "\x1b[K" + (i + 1 < count ? "\r\n" : "");
  }
  frame += "\x1b[J";
  std::fwrite(frame.data(), 1, frame.size(), stdout);
  std::fflush(stdout);
}

char FullScreen::Key() {
  pollfd input{STDIN_FILENO, POLLIN, 0};
  char key = 0;
  if (poll(&input, 1, 0) <= 0 || read(STDIN_FILENO, &key, 1) != 1) return 0;
  return key;
}

}  // namespace cli
