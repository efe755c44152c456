// ProgressLine: a line on the terminal that appears once some work has taken a second.
#ifndef CLI_TERMINAL_PROGRESS_LINE_H_
#define CLI_TERMINAL_PROGRESS_LINE_H_

#include <cstdio>
#include <string>
#include <utility>

#include "cli/common/terminal.h"
#include "cli/terminal/stopwatch.h"

namespace cli {

class ProgressLine {
 public:
  ProgressLine() = default;
  ~ProgressLine() { Erase(); }
  ProgressLine(const ProgressLine&) = delete;
  ProgressLine& operator=(const ProgressLine&) = delete;

  // Redraws the line at most five times a second. Does nothing unless standard error has a screen.
  void Show(const std::string& state) {
    const double now = watch_.milliseconds();
    if (now < next_) return;
    next_ = now + 200;
    shown_ = HasScreen(stderr);
    if (shown_)
      std::fprintf(stderr, "\r%s, %.0f s; Ctrl-C cancels\x1b[K", state.c_str(), now / 1000);
  }
  bool shown() const { return shown_; }
  void Erase() {
    if (std::exchange(shown_, false)) std::fputs("\r\x1b[K", stderr);
  }

 private:
  const Stopwatch watch_;
  double next_ = 1000;
  bool shown_ = false;
};

}  // namespace cli

#endif  // CLI_TERMINAL_PROGRESS_LINE_H_
