// Gives a moved database PostgreSQL's results of hashtext() and the like, which its rows may hold
// (docs/operate/upgrading.md, "Former results").
#ifndef CLI_MIGRATE_MOVED_RESULTS_H_
#define CLI_MIGRATE_MOVED_RESULTS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "cli/migrate/side.h"

namespace cli {

// `target` is an empty database. Below level 4 it keeps the former results, and a remark says so.
absl::Status LeaveFormerResults(Side* target, bool only_checks, std::vector<std::string>* remarks);

}  // namespace cli

#endif  // CLI_MIGRATE_MOVED_RESULTS_H_
