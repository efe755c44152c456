// Finds out whether a database of PostgreSQL can move, and what a user should know beforehand.
#ifndef CLI_MIGRATE_SOURCE_CHECK_H_
#define CLI_MIGRATE_SOURCE_CHECK_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "cli/migrate/side.h"

namespace cli {

// Only reads the source. `remarks` gets a sentence for each thing that moves in an unusual way, or
// not at all. With `only_checks`, a wrong wal_level is a remark too, and no error. What would
// certainly make the move fail is printed, and is an error.
absl::Status CheckSource(Side* source, bool only_checks, std::vector<std::string>* remarks);

}  // namespace cli

#endif  // CLI_MIGRATE_SOURCE_CHECK_H_
