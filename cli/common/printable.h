// Makes text from users safe for a terminal.
#ifndef CLI_COMMON_PRINTABLE_H_
#define CLI_COMMON_PRINTABLE_H_

#include <string>

#include "absl/strings/string_view.h"

namespace cli {

// Escapes control characters as psql does: \r, \x1B, \u009B. Line feeds and tabs stay.
std::string Printable(absl::string_view text);

// Printable(text) if standard output is a terminal. Files and pipes get the exact bytes.
std::string ForStandardOutput(absl::string_view text);

}  // namespace cli

#endif  // CLI_COMMON_PRINTABLE_H_
