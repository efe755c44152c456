// Help with SQL: the syntax that \h shows, and hints for the commands of other databases.
#ifndef CLI_SHELL_SQL_HELP_H_
#define CLI_SHELL_SQL_HELP_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace cli {

// Shows the statements whose names start with `topic`, or lists all names if it is empty. Extra
// words at the end of `topic` are dropped until a name matches.
absl::StatusOr<std::string> HelpOnSql(absl::string_view topic);

// Returns what to type instead of a command of MySQL or SQLite, such as SHOW TABLES, or "".
std::string HintForForeignCommand(absl::string_view text);

}  // namespace cli

#endif  // CLI_SHELL_SQL_HELP_H_
