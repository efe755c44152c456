// Completion of SQL in the shell. The words before the cursor decide what is offered.
#ifndef CLI_SHELL_COMPLETION_H_
#define CLI_SHELL_COMPLETION_H_

#include <map>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace cli {

struct KnownNames {
  // The columns of each relation. Names are written as in SQL, with a schema where one is needed.
  std::map<std::string, std::vector<std::string>> tables;
  std::vector<std::string> settings;
};

// Returns the completions of `word`. `before` and `after` are the rest of its statement.
std::vector<std::string> CompleteSql(absl::string_view before, const std::string& word,
                                     absl::string_view after, const KnownNames& names);

}  // namespace cli

#endif  // CLI_SHELL_COMPLETION_H_
