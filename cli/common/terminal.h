// Terminal access: its size, interrupts, single key presses, and a full-screen mode.
#ifndef CLI_COMMON_TERMINAL_H_
#define CLI_COMMON_TERMINAL_H_

#include <cstdio>
#include <string>
#include <vector>

#include "runtime/base/time.h"

namespace cli {

// Whether standard input and output are both a terminal.
bool IsTerminal();

// Whether any of the standard streams is a terminal.
bool UsesTerminal();

// What SIGHUP asks of the process.
enum class HangUp { kInterrupts, kAsksToReload };

// True once Ctrl-C, SIGTERM or a hang-up asked the process to end. WatchForInterrupts() is called
// first; the second interrupt ends the process at once. A signal that is ignored, as under nohup,
// stays ignored.
void WatchForInterrupts(HangUp hang_up = HangUp::kInterrupts);
bool Interrupted();
// True after a SIGHUP under HangUp::kAsksToReload, until ClearReload().
bool ReloadAsked();
void ClearReload();
// Waits for an interrupt or the timeout. Returns Interrupted().
bool WaitForInterrupt(runtime::Duration at_most = runtime::Duration::max());

// Sleeps for `length`. Returns false if interrupted by Ctrl-C.
bool Pause(runtime::Duration length);

// Returns the width in characters, or 80 if standard output is not a terminal.
int TerminalWidth();
int TerminalHeight();

// Whether `stream` is a terminal that understands escape sequences.
bool HasScreen(std::FILE* stream);
// Returns `text` in an SGR style such as "1;31" if `stream` has a screen and NO_COLOR is not set.
std::string Styled(const std::string& text, const char* style, std::FILE* stream);

// Switches to the alternate screen until destroyed, with unbuffered keys and no echo or cursor.
// Standard input and output must be a terminal.
class FullScreen {
 public:
  FullScreen();
  ~FullScreen();
  FullScreen(const FullScreen&) = delete;
  FullScreen& operator=(const FullScreen&) = delete;

  // The size in characters, or 80 by 24 if unknown.
  int width() const;
  int height() const;

  // Redraws the screen with `lines`, clipped to fit. Lines may contain colour codes.
  void Show(const std::vector<std::string>& lines);

  // The next key that was pressed, or 0. Does not wait.
  char Key();

 private:
  struct Saved;
  Saved* saved_;
};

}  // namespace cli

#endif  // CLI_COMMON_TERMINAL_H_
