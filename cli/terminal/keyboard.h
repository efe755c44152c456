// Reads plain lines from standard input: passwords, answers and the rows of a COPY.
#ifndef CLI_TERMINAL_KEYBOARD_H_
#define CLI_TERMINAL_KEYBOARD_H_

#include <optional>
#include <string>

#include "absl/status/statusor.h"

namespace cli {

// Whether standard input is a terminal.
bool HasKeyboard();

// Reads a line without its line feed, or returns nullopt at the end of the input. At a terminal it
// shows `prompt` first, leaves later lines for the next reader, and fails with CANCELLED on Ctrl-C.
absl::StatusOr<std::optional<std::string>> AskLine(const std::string& prompt);

// As AskLine(), but the terminal does not show what is typed, and the end of the input is an error.
absl::StatusOr<std::string> AskSecretly(const std::string& prompt);

}  // namespace cli

#endif  // CLI_TERMINAL_KEYBOARD_H_
