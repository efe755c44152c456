// Runs the pager and the editor that the user's environment names.
#ifndef CLI_SHELL_USER_PROGRAMS_H_
#define CLI_SHELL_USER_PROGRAMS_H_

#include <string>

#include "absl/status/statusor.h"

namespace cli {

// Uses $PAGER, or else less. Returns false if there is no such program.
bool ShowInPager(const std::string& text);

// Opens `text` in $VISUAL, $EDITOR or vi, and returns what the user saved.
absl::StatusOr<std::string> EditInEditor(const std::string& text);

}  // namespace cli

#endif  // CLI_SHELL_USER_PROGRAMS_H_
