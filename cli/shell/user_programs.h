// The user's environment: the pager, the editor, other programs, and the home directory.
#ifndef CLI_SHELL_USER_PROGRAMS_H_
#define CLI_SHELL_USER_PROGRAMS_H_

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace cli {

// Uses $PAGER, or else less. Returns false if there is no such program.
bool ShowInPager(const std::string& text);

// Opens `text` in $VISUAL, $EDITOR or vi, and returns what the user saved.
absl::StatusOr<std::string> EditInEditor(const std::string& text);
// As EditInEditor(), for a file that need not exist yet.
absl::StatusOr<std::string> EditFile(const std::string& path);
// Returns "" if the file cannot be read.
std::string ContentsOf(const std::string& path);

// Runs a command line in the system's shell. An empty one opens $SHELL.
absl::Status RunProgram(const std::string& command);
absl::StatusOr<std::string> OutputOfProgram(const std::string& command);
// Quotes `text` as one word of such a command line.
std::string QuotedForShell(const std::string& text);

// Replaces a leading ~ or ~user with that home directory.
std::string ExpandHome(const std::string& path);
// An empty `path` means the home directory.
absl::Status ChangeDirectory(const std::string& path);

std::optional<std::string> GetEnvironment(const std::string& name);
// Removes the variable if there is no `value`.
absl::Status SetEnvironment(const std::string& name, const std::optional<std::string>& value);

}  // namespace cli

#endif  // CLI_SHELL_USER_PROGRAMS_H_
