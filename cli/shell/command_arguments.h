// Reads the arguments of backslash commands by psql's rules.
#ifndef CLI_SHELL_COMMAND_ARGUMENTS_H_
#define CLI_SHELL_COMMAND_ARGUMENTS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "cli/shell/variables.h"

namespace cli {

// Removes the arguments from the front of `line`. They end with the line, with "\\" or before the
// next command.
//
// Single quotes group text, and allow escapes such as \n. Double quotes group text and stay in it.
// `...` stands for a program's output. Variables are replaced. If `variables` is null, they are
// not, and no program runs. With `allows_pipe`, an argument that starts with | takes the rest of
// the line as it is.
absl::StatusOr<std::vector<std::string>> TakeArguments(absl::string_view* line,
                                                       const Variables* variables,
                                                       bool allows_pipe);

// Removes the double quotes of an SQL name. With `folds`, unquoted letters become lower case.
std::string UnquotedName(absl::string_view name, bool folds);

// A \copy command, as the statement that the node runs and the file that the shell opens.
struct CopyCommand {
  std::string statement;
  bool from;
  std::string file;  // Empty for stdin, stdout, pstdin and pstdout.
  bool own_stream;   // pstdin or pstdout: the shell's own, whatever the script or \o is.
};
absl::StatusOr<CopyCommand> ParseCopyCommand(absl::string_view arguments);

}  // namespace cli

#endif  // CLI_SHELL_COMMAND_ARGUMENTS_H_
