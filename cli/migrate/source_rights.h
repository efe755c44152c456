// Finds out whether a role may move a database. It need not be a superuser.
#ifndef CLI_MIGRATE_SOURCE_RIGHTS_H_
#define CLI_MIGRATE_SOURCE_RIGHTS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/migrate/side.h"

namespace cli {

// Returns a sentence for each right that the role of `source` lacks, with the statement that gives
// it. `remarks` gets those for the rights that a move can do without.
absl::StatusOr<std::vector<std::string>> ListLackingRights(Side* source,
                                                           std::vector<std::string>* remarks);

}  // namespace cli

#endif  // CLI_MIGRATE_SOURCE_RIGHTS_H_
