// The commands that show the catalog: \d, \dt, \df and their kin, with psql's patterns.
#ifndef CLI_SHELL_DESCRIBE_H_
#define CLI_SHELL_DESCRIBE_H_

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "cli/terminal/result_table.h"

namespace cli {

// Returns a regular expression for each part of a pattern such as sales.acc*. As in SQL, names
// without double quotes are folded to lower case. * matches any text, and ? any character.
std::vector<std::string> PatternParts(absl::string_view pattern);

// Whether `command` is one of these commands. It may end in S for system objects, and in + for more
// columns.
bool IsDescribeCommand(absl::string_view command);

struct Description {
  std::string title;
  ResultTable table;
};
using CatalogQuery = std::function<absl::StatusOr<ResultTable>(const std::string& query)>;

// `command` must satisfy IsDescribeCommand().
absl::StatusOr<std::vector<Description>> DescribeObjects(absl::string_view command,
                                                         const std::optional<std::string>& pattern,
                                                         const CatalogQuery& ask);

// Returns the CREATE statement of the view with this SQL name.
absl::StatusOr<std::string> DefinitionOfView(const std::string& name, const CatalogQuery& ask);
// The same for a function or procedure. An overloaded name needs the types of its arguments.
absl::StatusOr<std::string> DefinitionOfRoutine(const std::string& name, const CatalogQuery& ask);

}  // namespace cli

#endif  // CLI_SHELL_DESCRIBE_H_
